/** The Prometheus endpoint. */
@NullMarked
package dev.rollcall.agent.api.http.metrics;

import org.jspecify.annotations.NullMarked;
