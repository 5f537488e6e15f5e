package dev.rollcall.agent.consul;

import dev.rollcall.registry.agents.NodeList;
import dev.rollcall.registry.agents.Nodes;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;

/**
 * The checks of nodes, which sessions can name.
 *
 * @param list read only for other nodes, because the agent then follows all of them
 * @param self returns this agent
 */
public record NodeChecks(NodeList list, Supplier<Nodes.Host> self) {
    Future<List<NodeState.Check>> of(String node) {
        Nodes.Host own = self.get();
        if (own.name().equalsIgnoreCase(node)) {
            return Future.succeededFuture(own.state().checks());
        }
        return list.read().map(all -> {
            Nodes.Host host = all.byName().get(node);
            return host == null ? List.of() : host.state().checks();
        });
    }
}
