package dev.rollcall.agent.adapters.consul;

import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.Future;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The checks of nodes, which sessions can name.
 *
 * @param list read only for other nodes, because the agent then follows all of them
 * @param self returns this agent
 * @param local finds the services of this agent by the id of a check, in lower case
 */
public record NodeChecks(NodeList list, Supplier<Nodes.Host> self, Function<String, Future<List<LocalService>>> local) {
    public NodeChecks(NodeList list, Supplier<Nodes.Host> self, LocalInstances instances) {
        this(
                list,
                self,
                instances.index(definition -> definition.checks().stream()
                        .map(check -> check.id().toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet())));
    }

    /** Returns the services that this agent has registered with checks of a session; none if it is of another node. */
    Future<List<String>> ownServices(Session session) {
        List<Future<List<LocalService>>> found = session.serviceChecks().stream()
                .filter(id -> session.isOf(self.get().name()))
                .map(id -> local.apply(id.toLowerCase(Locale.ROOT)))
                .toList();
        return Future.all(found)
                .map(all -> found.stream()
                        .flatMap(some -> some.result().stream())
                        .map(service -> service.instance().service())
                        .distinct()
                        .toList());
    }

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
