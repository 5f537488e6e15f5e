/** Connections between members: handshake, framing with checksums, one TCP connection for each stream and direction. */
@NullMarked
package dev.rollcall.agent.store.peer;

import org.jspecify.annotations.NullMarked;
