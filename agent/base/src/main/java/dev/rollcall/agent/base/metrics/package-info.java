/** The registry of metrics. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base.metrics;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
