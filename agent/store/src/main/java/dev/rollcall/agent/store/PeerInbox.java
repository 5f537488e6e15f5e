package dev.rollcall.agent.store;

import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.consensus.Proposals;
import dev.rollcall.agent.store.lease.LeaseRouter;
import dev.rollcall.agent.store.membership.MemberRemoval;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.peer.PeerEvents;
import dev.rollcall.agent.store.peer.Refusal;
import dev.rollcall.agent.store.peer.message.Forward;
import dev.rollcall.agent.store.peer.message.ForwardRefusal;
import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch;
import dev.rollcall.agent.store.peer.message.LeaseRenewalResult;
import dev.rollcall.raft.codec.CodecException;
import dev.rollcall.raft.codec.MessageCodec;
import dev.rollcall.raft.core.Message;
import io.vertx.core.buffer.Buffer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes messages from peers on the event loops and posts them to the raft thread. */
public record PeerInbox(
        Consensus consensus,
        Supplier<Proposals> proposals,
        Supplier<LeaseRouter> leases,
        Supplier<MemberRemoval> removal,
        MemberEvents events)
        implements PeerEvents {
    private static final Logger log = LoggerFactory.getLogger(PeerInbox.class);

    @Override
    public boolean consensus(long from, Buffer bytes) {
        Message message;
        try {
            message = MessageCodec.decode(bytes.getBytes());
        } catch (CodecException e) {
            log.warn("peer {}: dropped an invalid consensus message: {}", Long.toHexString(from), e.getMessage());
            return false;
        }
        if (message.from() != from) {
            String sender = Long.toHexString(message.from());
            log.warn("peer {}: dropped a consensus message with sender id {}", Long.toHexString(from), sender);
            return false;
        }
        return consensus.receive(message);
    }

    @Override
    public boolean call(long from, FrameType type, Buffer payload) {
        try {
            switch (type) {
                case FORWARD -> {
                    Forward forward = Forward.decode(payload);
                    consensus.postProposal(() -> proposals.get().forwarded(from, forward), payload.length());
                }
                case FORWARD_REFUSED -> {
                    ForwardRefusal refusal = ForwardRefusal.decode(payload);
                    consensus.post(() -> proposals.get().refused(refusal));
                }
                case LEASE_RENEWALS -> {
                    LeaseRenewalBatch batch = LeaseRenewalBatch.decode(payload);
                    consensus.post(() -> leases.get().batchReceived(from, batch));
                }
                case LEASE_RENEWAL_RESULT -> {
                    LeaseRenewalResult result = LeaseRenewalResult.decode(payload);
                    consensus.post(() -> leases.get().resultReceived(result));
                }
                default -> {
                    log.warn("peer {}: dropped a frame of unexpected type {}", Long.toHexString(from), type);
                    return false;
                }
            }
            return true;
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            log.warn("peer {}: dropped an invalid frame of type {}: {}", Long.toHexString(from), type, e.getMessage());
            return false;
        }
    }

    @Override
    public void roundTrip(long peer, long nanos) {
        events.roundTrip(peer, nanos);
    }

    @Override
    public void gone(long peer) {
        log.debug("peer {}: process stopped, connection refused", Long.toHexString(peer));
        consensus.peerGone(peer);
        leases.get().memberGone(peer);
    }

    @Override
    public void refused(long peer, Refusal refusal) {
        switch (refusal.kind()) {
            case REMOVED -> removal.get().removed("member " + Long.toHexString(peer) + " reports it");
            case OTHER_DIRECTORY -> removal.get().replaced(refusal.why());
            case RETRYABLE -> {} // already logged, may be temporary
        }
    }
}
