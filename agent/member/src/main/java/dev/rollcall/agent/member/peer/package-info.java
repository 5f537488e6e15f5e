/** Connections between members: handshake, framing with checksums, one TCP connection for each stream and direction. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.peer;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
