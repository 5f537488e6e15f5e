/** Blocking queries for keys and sessions, and list responses that are written page by page. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.consul.kv.query;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
