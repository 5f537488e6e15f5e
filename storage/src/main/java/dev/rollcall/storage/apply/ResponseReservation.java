package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.mvcc.KvWriter;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;

/**
 * Reserves memory for the response to one command. The budget differs between members, so exhausting it must not change
 * what the command does: the rest of the response is left out, and the command is applied in full.
 */
final class ResponseReservation {
    /** Aborts a range that is being built. */
    private static final class BudgetExhausted extends RuntimeException {
        private static final long serialVersionUID = 1;

        BudgetExhausted() {
            super("response budget exhausted", null, false, false);
        }
    }

    private final ResponseBudget memory;
    private long reservedBytes;
    private boolean exhausted;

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

    /** The error that replaces a response without memory. */
    static EtcdException exhaustedError() {
        return EtcdException.exhausted(
                "rollcall: the request was applied, but there is not enough memory for its response: "
                        + "read fewer keys in it, or leave out previous values");
    }
}
