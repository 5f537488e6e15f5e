/** Frame types of the peer protocol, and the payloads of forwarded proposals and lease renewals. */
@NullMarked
package dev.rollcall.agent.store.peer.message;

import org.jspecify.annotations.NullMarked;
