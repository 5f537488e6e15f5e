package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.KvWriter;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves memory for the response to one command. The budget differs between members, so exhausting it must not change
 * what the command does: the rest of the response is left out, and the command is applied in full. What
 * the response would contain is noted, so that it can be read from the store later.
 */
final class ResponseReservation {
    /** Aborts a range that is being built. */
    private static final class BudgetExhausted extends RuntimeException {
        BudgetExhausted() {
            super("response budget exhausted", null, false, false);
        }
    }

    private final ResponseBudget memory;
    private long reservedBytes;
    private boolean exhausted;
    private final List<DeferredResponse.Range> ranges = new ArrayList<>();
    private int operations;

    ResponseReservation(ResponseBudget memory) {
        this.memory = memory;
    }

    /** Bytes reserved for the response. */
    long reservedBytes() {
        return reservedBytes;
    }

    /** Whether a reservation has failed, so that there is no response. */
    boolean exhausted() {
        return exhausted;
    }

    /** Reserves memory for a key-value pair. Returns false if the budget is exhausted. */
    boolean reserve(KeyValue kv) {
        return reserve(kv.getKey().size() + (long) kv.getValue().size());
    }

    private boolean reserve(long bytes) {
        long weight = ResponseSizeCheck.weight(bytes);
        exhausted = exhausted || !memory.take(weight, reservedBytes);
        reservedBytes += exhausted ? 0 : weight;
        return !exhausted;
    }

    /** Reads a range. The response is empty if the budget is exhausted. */
    RangeResponse.Builder range(KvWriter writer, RangeRequest request) {
        ranges.add(writer.defer(operations++, request));
        if (!exhausted) {
            try {
                return writer.range(request, bytes -> {
                    if (!reserve(bytes)) {
                        throw new BudgetExhausted();
                    }
                });
            } catch (BudgetExhausted e) {
                // The incomplete response is discarded.
            }
        }
        return RangeResponse.newBuilder();
    }

    /** Notes a put or delete, before it changes anything. */
    void change(KvWriter writer, boolean withPrevious, ByteString key, ByteString rangeEnd) {
        if (withPrevious) {
            ranges.add(writer.defer(
                    operations,
                    RangeRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd).build()));
        }
        operations++;
    }

    /** Describes the complete response, given the one that lacks keys. */
    DeferredResponse defer(long revision, MessageLite incomplete) {
        return new DeferredResponse(revision, withoutKeys(incomplete), ranges);
    }

    /** The result may wait for a worker after its reservation has ended. */
    private static MessageLite withoutKeys(MessageLite response) {
        if (response instanceof PutResponse put) {
            return put.toBuilder().clearPrevKv().build();
        }
        if (response instanceof DeleteRangeResponse delete) {
            return delete.toBuilder().clearPrevKvs().build();
        }
        return withoutKeys(((TxnResponse) response).toBuilder()).build();
    }

    private static TxnResponse.Builder withoutKeys(TxnResponse.Builder txn) {
        for (ResponseOp.Builder op : txn.getResponsesBuilderList()) {
            switch (op.getResponseCase()) {
                case RESPONSE_RANGE ->
                    op.getResponseRangeBuilder().clearKvs().clearMore().clearCount();
                case RESPONSE_PUT -> op.getResponsePutBuilder().clearPrevKv();
                case RESPONSE_DELETE_RANGE -> op.getResponseDeleteRangeBuilder().clearPrevKvs();
                case RESPONSE_TXN, RESPONSE_NOT_SET -> withoutKeys(op.getResponseTxnBuilder());
            }
        }
        return txn;
    }

    /** The error that replaces a response without memory. */
    static EtcdException exhaustedError() {
        return EtcdException.exhausted(
                "rollcall: the request was applied, but there is not enough memory for its response: "
                        + "read fewer keys in it, or leave out previous values");
    }
}
