package dev.rollcall.registry.local;

import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.util.List;
import org.apiguardian.api.API;

/** Runs the transactions of one request, with credentials that may write its service. */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface StoreWriter {
    Future<KeyValue.TxnResult> write(List<KeyValue.Compare> conditions, List<KeyValue.Op> operations);
}
