package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A host without an agent, as the key {@code rollcall/nodes/<name>} has it. Its checks have the status that they were given.
 *
 * @param address empty while it is unknown
 */
public record ExternalNode(String name, String address, NodeState state) {
    public static final String PREFIX = "rollcall/nodes/";

    /** Maximum number in a cluster. */
    public static final int MAX = 2_000;

    /** The definition of each service on the node has a copy of its state, and needs room for itself. */
    private static final int MAX_CHARACTERS = 20 << 10;

    /** @throws InvalidServiceException if the name or the address is not valid */
    public ExternalNode {
        name = new AgentIdentity(name, 0).id();
        address = address.isEmpty() ? "" : HostPort.requireHost("node address", address);
    }

    /** As in Consul, the case of a name does not matter. */
    public static String key(String name) {
        return PREFIX + URLEncoder.encode(name.toLowerCase(Locale.ROOT), StandardCharsets.UTF_8);
    }

    /** @throws InvalidServiceException if the node is too large */
    public String encode() {
        String value = JsonObject.of("name", name, "address", address, "state", state.encode())
                .encode();
        if (value.length() > MAX_CHARACTERS) {
            throw new InvalidServiceException("an external node has at most " + MAX_CHARACTERS
                    + " characters: use less metadata, and fewer checks");
        }
        return value;
    }

    /** Returns null if a pair is no node. Any client of the store may have written it. */
    public static @Nullable ExternalNode decode(Pair pair) {
        if (pair.value().length() > MAX_CHARACTERS) {
            return null;
        }
        try {
            JsonReader json = new JsonReader(JsonInput.object("it", pair.value()));
            ExternalNode node =
                    new ExternalNode(json.text("name"), json.text("address"), NodeState.decode(json.text("state")));
            return pair.key().equals(key(node.name())) ? node : null;
        } catch (InvalidServiceException malformed) {
            return null;
        }
    }
}
