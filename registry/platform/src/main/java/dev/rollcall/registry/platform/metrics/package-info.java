/** The registry of metrics. */
@NullMarked
package dev.rollcall.registry.platform.metrics;

import org.jspecify.annotations.NullMarked;
