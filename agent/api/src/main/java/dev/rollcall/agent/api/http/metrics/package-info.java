/** The Prometheus endpoint. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.http.metrics;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
