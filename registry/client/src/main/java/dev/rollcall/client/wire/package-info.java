/** Requests, heartbeats, event streams and lists, shared with the resolver, the starter and commands. Internal. */
@NullMarked
package dev.rollcall.client.wire;

import org.jspecify.annotations.NullMarked;
