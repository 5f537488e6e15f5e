/** Requests, heartbeats and event streams to agents: the part that the client shares with {@code rollcall run} and {@code template}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.client.wire;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
