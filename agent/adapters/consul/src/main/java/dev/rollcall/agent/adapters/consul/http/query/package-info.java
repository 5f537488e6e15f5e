/** Queries of Consul's API on lists in memory: blocking, indexes, filters and shared responses. */
@NullMarked
package dev.rollcall.agent.adapters.consul.http.query;

import org.jspecify.annotations.NullMarked;
