package dev.rollcall.registry.local;

import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.util.List;

/** Runs the transactions of one request, with credentials that may write its service. */
@FunctionalInterface
public interface StoreWriter {
    Future<KeyValue.TxnResult> write(List<KeyValue.Compare> conditions, List<KeyValue.Op> operations);
}
