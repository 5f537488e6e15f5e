package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.Map;

/**
 * What the configuration of an agent says about its host.
 *
 * @param id see {@link NodeState#id}
 * @param checks each with an id
 */
public record NodeSettings(String id, Map<String, String> meta, List<CheckDefinition> checks) {
    public static final NodeSettings NONE = new NodeSettings("", Map.of(), List.of());

    /** @throws InvalidServiceException if a limit of {@link NodeState} is exceeded */
    public NodeSettings {
        checks = List.copyOf(checks);
        if (checks.stream().anyMatch(check -> check.id().equals(NodeState.MAINTENANCE))) {
            throw new InvalidServiceException(
                    NodeState.MAINTENANCE + " stands for the maintenance mode: use another id");
        }
        List<NodeState.Check> states = checks.stream()
                .map(check -> new NodeState.Check(check.id(), "", "", Status.PASSING, "", ""))
                .toList();
        meta = new NodeState(id, meta, Map.of(), states).meta();
    }
}
