package dev.rollcall.registry.local;

import dev.rollcall.registry.agents.ExternalNode;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.util.Optional;

/** @deprecated use {@link dev.rollcall.registry.external.ExternalNodes} */
@Deprecated(since = "0.3.0")
public final class ExternalNodes extends dev.rollcall.registry.external.ExternalNodes {
    public record Stored(Optional<ExternalNode> node, long revision) {}

    public ExternalNodes(EventLoopExecutor loop, KeyValue store, ExternalServices services) {
        super(loop, store, services);
    }

    public Future<Stored> read(String name) {
        return find(name).map(found -> new Stored(found.node(), found.revision()));
    }
}
