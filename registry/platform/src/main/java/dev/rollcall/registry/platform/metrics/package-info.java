/** The registry of metrics. */
@NullMarked
package dev.rollcall.agent.base.metrics;

import org.jspecify.annotations.NullMarked;
