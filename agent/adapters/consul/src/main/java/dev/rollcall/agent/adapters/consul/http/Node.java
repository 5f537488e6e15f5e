package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.agents.Nodes.Agent;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.process.Version;
import io.netty.util.NetUtil;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * A Consul node: the host of an agent, or of external services.
 *
 * @param index index of the last change
 */
record Node(String name, String address, String datacenter, long index, NodeState state, Agent agent) {
    static final int ID_LENGTH = 36;

    static Node of(Nodes.Host host, String datacenter) {
        return new Node(
                host.name(), host.address(), datacenter, Math.max(1, host.revision()), host.state(), host.agent());
    }

    /** Returns the node as the record of one of its instances describes it. */
    static Node of(ServiceInstance instance, String datacenter, long index) {
        InstanceDetails details = instance.details();
        // Stored form: the record of an instance may lack the address of its agent.
        String address = details.agentAddress().isEmpty() ? instance.address() : details.agentAddress();
        Agent agent = details.external() || details.imported() ? Agent.NONE : Agent.ALIVE;
        String site = instance.site().isEmpty() ? datacenter : instance.site();
        return new Node(instance.node(), address, site, index, NodeState.decode(details.node()), agent);
    }

    /** Returns the id that was given, or one that depends only on the name. */
    String id() {
        return !state.id().isEmpty()
                ? state.id()
                : UUID.nameUUIDFromBytes(("rollcall node " + name).getBytes(StandardCharsets.UTF_8))
                        .toString();
    }

    Node withSiteInName() {
        return new Node(name + "." + datacenter, address, datacenter, index, state, agent);
    }

    boolean isNamed(String nameOrId) {
        return name.equalsIgnoreCase(nameOrId) || (nameOrId.length() == ID_LENGTH && id().equals(nameOrId));
    }

    /** Returns the checks that belong to no service. While an agent runs, a registered check with the id of its own replaces that. */
    List<Check> checks() {
        List<Check> checks = new ArrayList<>(1 + state.checks().size());
        if (agent != Agent.NONE) {
            checks.add(Check.ofAgent(this));
        }
        for (NodeState.Check check : state.checks()) {
            if (agent == Agent.NONE || !check.id().equals(NodeState.AGENT_CHECK)) {
                checks.add(Check.of(this, check));
            } else if (agent == Agent.ALIVE) {
                checks.set(0, Check.of(this, check));
            }
        }
        return checks;
    }

    JsonObject json() {
        return new JsonObject()
                .put("ID", id())
                .put("Node", name)
                .put("Address", address)
                .put("Datacenter", datacenter)
                .put("TaggedAddresses", taggedAddresses())
                .put("Meta", meta())
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
    }

    JsonObject meta() {
        JsonObject meta = new JsonObject();
        if (agent != Agent.NONE) {
            meta.put("consul-network-segment", "").put("consul-version", Version.CONSUL);
        }
        state.meta().forEach(meta::put);
        return meta;
    }

    JsonObject taggedAddresses() {
        JsonObject tagged = new JsonObject();
        state.taggedAddresses().forEach(tagged::put);
        if (!tagged.isEmpty()) {
            return tagged;
        }
        tagged.put("lan", address).put("wan", address);
        String family = family(address);
        return agent == Agent.NONE
                ? tagged
                : tagged.put("lan" + family, address).put("wan" + family, address);
    }

    static String family(String address) {
        return NetUtil.isValidIpV4Address(address) ? "_ipv4" : address.contains(":") ? "_ipv6" : "";
    }

    /** Selects the nodes with all pairs {@code key:value} of the parameter {@code node-meta}. */
    static Predicate<Node> withMeta(RequestHead request) {
        List<String[]> pairs = request.params().getAll("node-meta").stream()
                .map(pair -> pair.split(":", 2))
                .toList();
        return node -> pairs.stream()
                .allMatch(pair ->
                        (pair.length == 2 ? pair[1] : "").equals(node.meta().getValue(pair[0])));
    }
}
