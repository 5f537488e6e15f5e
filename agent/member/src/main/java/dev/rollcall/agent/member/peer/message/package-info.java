/** Frame types of the peer protocol, and the payloads of forwarded proposals and lease renewals. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.peer.message;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
