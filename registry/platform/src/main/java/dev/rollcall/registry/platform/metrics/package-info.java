/** The registry of metrics, and the metrics of the JVM and the process. */
@NullMarked
package dev.rollcall.registry.platform.metrics;

import org.jspecify.annotations.NullMarked;
