/** The Prometheus endpoint. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.metrics;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
