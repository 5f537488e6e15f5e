package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.apply.RequestChecks;
import org.jspecify.annotations.Nullable;

/**
 * Checks each response when it arrives. The committed log proposes an order of the writes, so no search is needed. The history is
 * linearizable if the reference model gives the same responses in that order, and no call takes effect before one that had ended
 * when it began. A write with an unknown outcome may be in the log once, at any later time.
 */
final class Linearizability {

    private final CommittedHistory history;
    private final Journal journal;
    private int floor;

    Linearizability(CommittedHistory history, Journal journal) {
        this.history = history;
        this.journal = journal;
    }

    /** Returns the latest entry whose effect a client has seen. */
    int floor() {
        return floor;
    }

    void check(Call call) {
        if (!call.isWrite() && call.method != EtcdMethod.RANGE && call.method != EtcdMethod.TXN) {
            return;
        }
        journal.count(Seen.CHECKED_CALLS);
        if (call.timedOut() || call.failedWith(EtcdError.NO_LEADER)) {
            journal.countIf(!call.isWrite() && call.timedOut(), Seen.TIMED_OUT_READS);
            journal.check(
                    call.began < Simulation.RECOVERED,
                    () -> "(30) " + call + " returns " + call.outcome() + " long after the last fault");
        }
        if (call.wasRefused()) {
            journal.countIf(call.isWrite(), Seen.REFUSED_WRITES);
            journal.check(call.expected == null, () -> "(29) " + call + " was applied, but returns " + call.outcome());
        } else if (!call.timedOut()) {
            floor = Math.max(floor, call.isWrite() ? checkWrite(call) : checkRead(call));
        }
    }

    private int checkWrite(Call call) {
        journal.check(
                call.index > call.floor,
                () -> "(29) " + call + " returns " + call.outcome() + ", but is not committed");
        Message expected = call.expected;
        long revision = history.at(call.index).revision();
        boolean right;
        if (expected == null) {
            right = call.failedWith(
                    EtcdError.KEY_NOT_FOUND,
                    EtcdError.LEASE_NOT_FOUND,
                    EtcdError.LEASE_EXISTS,
                    EtcdError.COMPACTED,
                    EtcdError.FUTURE_REVISION);
        } else if (call.error != null) {
            right = call.error.text().contains("was applied"); // without memory for the response
        } else {
            right = call.revision() == revision && hasBody(call, expected);
        }
        journal.check(
                right,
                () -> "(21) " + call + " returns " + call.outcome() + " instead of " + Journal.text(expected)
                        + " at revision " + revision);
        return call.index;
    }

    /** Returns the first entry after which the read can have taken effect, or 0 if it may be stale. */
    private int checkRead(Call call) {
        boolean stale = call.request instanceof RangeRequest range
                ? range.getSerializable()
                : RequestChecks.isSerializable((TxnRequest) call.request);
        journal.countIf(call.failedWith(EtcdError.COMPACTED), Seen.READS_OF_COMPACTED_REVISIONS);
        long revision = call.response == null ? 0 : call.revision();
        int last = history.lastIndex();
        for (int step = 0; step <= (stale ? last : last - call.floor); step++) {
            int index = stale ? last - step : call.floor + step;
            CommittedHistory.Position position = history.at(index);
            if ((revision == 0 || revision == position.revision()) && isReadAt(call, position)) {
                return stale ? 0 : index;
            }
        }
        throw journal.fail(
                "(29) " + call + " returns " + call.outcome() + ", which is right at no revision from "
                        + history.at(stale ? 0 : call.floor).revision() + " to " + history.model.revision(),
                null);
    }

    private boolean isReadAt(Call call, CommittedHistory.Position position) {
        if (call.request instanceof RangeRequest range) {
            EtcdError error = errorOf(range, position);
            return error == null ? hasBody(call, read(range, position)) : call.failedWith(error);
        }
        TxnRequest txn = (TxnRequest) call.request;
        TxnResponse.Builder expected =
                TxnResponse.newBuilder().setSucceeded(history.model.succeeds(txn, position.revision()));
        for (RequestOp op : expected.getSucceeded() ? txn.getSuccessList() : txn.getFailureList()) {
            EtcdError error = errorOf(op.getRequestRange(), position);
            if (error != null) {
                return call.failedWith(error);
            }
            expected.addResponsesBuilder()
                    .setResponseRange(read(op.getRequestRange(), position).toBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(position.revision())));
        }
        return hasBody(call, expected.build());
    }

    private RangeResponse read(RangeRequest range, CommittedHistory.Position position) {
        return history.model.range(range, range.getRevision() == 0 ? position.revision() : range.getRevision());
    }

    private static @Nullable EtcdError errorOf(RangeRequest range, CommittedHistory.Position position) {
        if (range.getRevision() > position.revision()) {
            return EtcdError.FUTURE_REVISION;
        }
        return range.getRevision() > 0 && range.getRevision() < position.compacted() ? EtcdError.COMPACTED : null;
    }

    private static boolean hasBody(Call call, Message expected) {
        return call.response != null
                && parse(call.response, expected).toBuilder()
                        .clearField(expected.getDescriptorForType().findFieldByNumber(1))
                        .build()
                        .equals(expected);
    }
}
