/** Connections between members: handshake, frames with checksums, one TCP connection per stream and direction. */
@NullMarked
package dev.rollcall.agent.store.peer;

import org.jspecify.annotations.NullMarked;
