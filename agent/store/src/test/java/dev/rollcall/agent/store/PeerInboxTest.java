package dev.rollcall.agent.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.port.NoMemberEvents;
import dev.rollcall.agent.store.port.TestRuntime;
import io.vertx.core.buffer.Buffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PeerInboxTest {
    private static final String ACCEPTED = "an invalid message was accepted";

    private static final MemberEvents NO_EVENTS = new NoMemberEvents();

    private final PeerInbox inbox = new PeerInbox(
            new Consensus(TestRuntime.REAL, (where, cause) -> {}, NO_EVENTS),
            () -> fail(ACCEPTED),
            () -> fail(ACCEPTED),
            () -> fail(ACCEPTED),
            NO_EVENTS);

    /** An exception would close the connection, and end the streams that use it. */
    @ParameterizedTest
    @EnumSource(FrameType.class)
    void dropsTruncatedMessages(FrameType type) {
        for (int bytes = 0; bytes < Long.BYTES; bytes++) {
            Buffer payload = Buffer.buffer(new byte[bytes]);
            assertFalse(type == FrameType.RAFT ? inbox.consensus(2, payload) : inbox.call(2, type, payload));
        }
    }
}
