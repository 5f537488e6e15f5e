/** Discovery API over HTTP: lookups, event streams, draining, and DNS lookups with JSON responses. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.discovery;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
