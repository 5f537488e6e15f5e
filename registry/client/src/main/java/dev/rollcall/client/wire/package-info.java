/** Requests, heartbeats, event streams and lists: what the client shares with the resolver, the starter and commands. Internal. */
@NullMarked
package dev.rollcall.client.wire;

import org.jspecify.annotations.NullMarked;
