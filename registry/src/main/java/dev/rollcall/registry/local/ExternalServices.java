package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** @deprecated use {@link dev.rollcall.registry.external.ExternalServices} */
@Deprecated(since = "0.3.0")
public final class ExternalServices extends dev.rollcall.registry.external.ExternalServices {
    public record Entry(String service, String id, String address, int port, String node) {}

    public ExternalServices(EventLoopExecutor loop, KeyValue store, EndpointTable table) {
        super(loop, store, table);
    }

    public Future<List<Entry>> list(Predicate<ExternalService> wanted) {
        return matching(wanted)
                .map(all -> all.stream()
                        .map(one -> new Entry(one.service(), one.id(), one.address(), one.port(), one.node()))
                        .toList());
    }

    public Future<List<Entry>> withId(String id) {
        return list(one -> one.id().equals(id));
    }

    public Future<Optional<ExternalService>> anyOfNode(String node) {
        return list(one -> one.node().equals(node))
                .compose(all -> all.isEmpty()
                        ? Future.succeededFuture(Optional.empty())
                        : find(all.get(0).service(), all.get(0).id()));
    }

    public Future<Instance> change(Entry entry, UnaryOperator<ExternalService> change, StoreWriter writer) {
        return change(entry.service(), entry.id(), change, writer);
    }
}
