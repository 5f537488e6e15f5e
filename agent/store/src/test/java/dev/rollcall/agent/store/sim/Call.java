package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.apply.RequestChecks;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A unary call of a client, and what is known of its outcome. */
final class Call {
    final int id;
    final String client;
    final SimMember member;
    final EtcdMethod method;
    final Message request;
    final long began;

    /** The latest entry whose effect a client had seen when this call began. */
    final int floor;

    /** The entry of a write; 0 while it is not committed. */
    int index;

    /** The response of the reference model to a committed write, without a header; null for a rejection. */
    @Nullable
    Message expected;

    byte @Nullable [] response;

    @Nullable
    EtcdException error;

    Call(int id, String client, SimMember member, EtcdMethod method, Message request, Simulation world) {
        this.id = id;
        this.client = client;
        this.member = member;
        this.method = method;
        this.request = request;
        this.began = world.timeline.now();
        this.floor = world.linearizability.floor();
    }

    boolean hasEnded() {
        return response != null || error != null;
    }

    boolean failedWith(EtcdError... kinds) {
        EtcdException failure = error;
        return failure != null && Arrays.stream(kinds).anyMatch(kind -> kind.matches(failure));
    }

    boolean timedOut() {
        return failedWith(EtcdError.TIMEOUT, EtcdError.TIMEOUT_LEADER_FAIL);
    }

    /** Whether the member has promised that the call has no effect, for a reason other than the keys and leases. */
    boolean wasRefused() {
        return failedWith(
                EtcdError.TOO_MANY_REQUESTS,
                EtcdError.NO_LEADER,
                EtcdError.STOPPED,
                EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                EtcdError.NO_SPACE,
                EtcdError.DUPLICATE_KEY);
    }

    boolean isWrite() {
        return switch (method) {
            case PUT, DELETE_RANGE, COMPACT, LEASE_GRANT, LEASE_REVOKE -> true;
            case TXN -> !RequestChecks.isReadOnly((TxnRequest) request);
            default -> false;
        };
    }

    /** Every response begins with a header, which this type has alone. */
    long revision() {
        return parse(Objects.requireNonNull(response), CompactionResponse.getDefaultInstance())
                .getHeader()
                .getRevision();
    }

    String outcome() {
        if (response == null) {
            return error == null ? "nothing" : error.text();
        }
        Message type = switch (method) {
            case RANGE -> RangeResponse.getDefaultInstance();
            case PUT -> PutResponse.getDefaultInstance();
            case DELETE_RANGE -> DeleteRangeResponse.getDefaultInstance();
            case TXN -> TxnResponse.getDefaultInstance();
            case LEASE_GRANT -> LeaseGrantResponse.getDefaultInstance();
            default -> null;
        };
        return type == null ? "OK" : Journal.text(parse(response, type));
    }

    @Override
    public String toString() {
        return "call " + id + " (" + method.method() + " " + Journal.text(request) + " to " + member.host + " at "
                + Journal.time(began) + ")";
    }
}
