/** Queries of Consul's API on lists in memory: blocking, indexes, filters and shared responses. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.http.query;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
