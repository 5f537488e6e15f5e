package dev.rollcall.agent.store.peer;

import dev.rollcall.raft.driver.DirectoryId;
import dev.rollcall.raft.driver.HandshakeIdentity;
import dev.rollcall.raft.driver.HandshakeResult;
import dev.rollcall.raft.driver.HandshakeVerifier;
import dev.rollcall.storage.apply.CommandKind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Creates and checks handshake messages. {@link HandshakeVerifier} decides; this class stores new directory bindings on disk,
 * off the event loops. Any thread.
 */
final class PeerHandshake {
    private final Vertx vertx;
    private final LocalMembers members;
    private final HandshakeVerifier gate;

    PeerHandshake(Vertx vertx, PeerIdentity self, LocalMembers members) {
        this.vertx = vertx;
        this.members = members;
        Map<Long, DirectoryId> recovered = new TreeMap<>();
        members.boundDirectories().forEach((member, directory) -> recovered.put(member, id(directory)));
        HandshakeIdentity own = new HandshakeIdentity(
                HandshakeMessage.FORMAT, self.clusterId(), self.memberId(), 0, id(self.directoryId()));
        this.gate = new HandshakeVerifier(own, recovered, members::wasRemoved);
    }

    HandshakeMessage message(long to, int stream) {
        return new HandshakeMessage(gate.identityFor(to), stream, members.ownUrls(), CommandKind.highestCode());
    }

    /** Checks a message. Completes with null if the peer is accepted, else with the reason. */
    Future<@Nullable Refusal> check(HandshakeMessage message) {
        HandshakeResult result = judge(message.sender());
        return result.verdict() == HandshakeResult.Verdict.BIND_FIRST
                ? vertx.executeBlocking(() -> bind(message.sender()), true)
                        .otherwise(cause -> Refusal.retryable(String.valueOf(cause)))
                : Future.succeededFuture(result.rejected() ? Refusal.of(result) : null);
    }

    private HandshakeResult judge(HandshakeIdentity sender) {
        synchronized (gate) {
            return gate.verify(sender);
        }
    }

    /**
     * Stores the binding, unless the message is refused now. Calls are serialized: of two peers with the same id, the
     * second sees the binding of the first.
     */
    private @Nullable Refusal bind(HandshakeIdentity sender) {
        HandshakeResult result = judge(sender);
        if (result.verdict() == HandshakeResult.Verdict.BIND_FIRST) {
            DirectoryId directory = sender.directory();
            members.bind(sender.member(), new UUID(directory.high(), directory.low()));
            synchronized (gate) {
                gate.directoryBound(sender);
            }
            return null;
        }
        return result.rejected() ? Refusal.of(result) : null;
    }

    private static DirectoryId id(UUID directory) {
        return new DirectoryId(directory.getMostSignificantBits(), directory.getLeastSignificantBits());
    }
}
