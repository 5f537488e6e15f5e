package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import io.vertx.core.Future;
import java.util.List;

/** Runs the transactions of one request, with credentials that may write its service. */
@FunctionalInterface
public interface StoreWriter {
    Future<KeyValue.TxnResult> write(List<KeyValue.Compare> conditions, List<KeyValue.Op> operations);

    /** Returns a writer that fails as this one would, and changes nothing. The store checks permissions and space also if a condition is false. */
    default StoreWriter rehearsed() {
        return (conditions, operations) -> write(
                        List.of(new KeyValue.Compare(conditions.get(0).key(), Long.MAX_VALUE)), operations)
                .map(new KeyValue.TxnResult(true, 0, List.of()));
    }
}
