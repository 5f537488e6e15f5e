package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import io.vertx.core.Future;
import java.util.List;

/** Runs the transactions of one request, with credentials that may write its service. */
@FunctionalInterface
public interface StoreWriter {
    Future<KeyValue.TxnResult> write(List<KeyValue.Compare> conditions, List<KeyValue.Op> operations);
}
