package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NamedPorts;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.StatusWeights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts service definitions of Consul clients. */
public final class ServiceBody {
    private static final int MAX_NAME = 512;
    private static final int MAX_WEIGHT = 65_535;
    private static final int MAX_PORT = 65_535;

    /** Up to this length, the attributes have room for a copy of the tags. */
    private static final int MAX_WITH_TAGS = 8 << 10;

    private ServiceBody() {}

    /** Returns the field {@code Address}, without the brackets of an IPv6 address. */
    static String address(JsonBody body) {
        String given = body.text("Address");
        return given.startsWith("[") && given.endsWith("]") ? given.substring(1, given.length() - 1) : given;
    }

    /**
     * Converts a service. The id, and a name that is not a DNS label, are replaced by derived ones and kept as {@code
     * ServiceAttributes}.
     *
     * @param agent name of this agent
     * @throws InvalidServiceException if the definition is invalid or needs a part of Consul that is not supported
     */
    public static ServiceDefinition parse(JsonBody body, String agent) {
        String name = body.firstText("Name", "Service");
        if (name.isEmpty()) {
            throw new InvalidServiceException("Missing service name");
        }
        refuseUnsupported(body);
        String id = body.text("ID").isEmpty() ? name : body.text("ID");
        if (Math.max(name.length(), id.length()) > MAX_NAME) {
            throw new InvalidServiceException(
                    "Invalid service: its name or id is longer than " + MAX_NAME + " characters");
        }
        JsonArray ports = ports(body);
        int port = ports.isEmpty() ? body.number("Port") : defaultPort(body);
        JsonObject attributes = attributes(body, port, ports);
        ServiceDefinition.Builder service = ServiceDefinition.named(Labels.of(name))
                .id(Labels.ofInstance(id, agent))
                .address(body.text("Address").isEmpty() ? null : address(body))
                .port(port)
                .zone(new JsonBody(body.object("Locality")).text("Zone"))
                .withoutPortCheck();
        List<String> tags = body.texts("Tags");
        List<String> distinct = Attributes.distinct(tags);
        distinct.forEach(service::tag);
        if (!distinct.equals(tags) && JsonArray.of(attributes, tags).encode().length() < MAX_WITH_TAGS) {
            attributes.put(Attributes.TAGS, new JsonArray(tags));
        }
        body.textMap("Meta").forEach(service::meta);
        StatusWeights weights = weights(new JsonBody(body.object("Weights")));
        if (weights != null) {
            service.weight(StatusWeights.toWeight(weights.passing()));
        }
        List<JsonBody> checks = body.checks();
        for (int number = 1; number <= checks.size(); number++) {
            String defaultId = checkId(id, number, checks.size());
            service.check(CheckBody.parse(checks.get(number - 1), defaultId, Check.defaultName(name)));
        }
        // There are no ACLs. The others are fields of a service that the client has read.
        body.ignore("Token", "Service", "Datacenter", "ContentHash", "CreateIndex", "ModifyIndex");
        body.refuseUnread();
        return service.attributes(none -> none.withNames(name, id)
                        .withWeights(weights)
                        .withPorts(NamedPorts.usable(attributes.getValue(Attributes.PORTS)))
                        .withConsulExtension(attributes.isEmpty() ? "" : attributes.encode()))
                .build()
                .requireUsable();
    }

    /** Returns the default id of a check of a service, counted from 1. */
    public static String checkId(String serviceId, int number, int checks) {
        return "service:" + serviceId + (checks == 1 ? "" : ":" + number);
    }

    private static void refuseUnsupported(JsonBody body) {
        JsonBody connect = new JsonBody(body.object("Connect"));
        // An empty SidecarService requests a proxy with default settings.
        if (!List.of("", "typical").contains(body.text("Kind")) || connect.has("SidecarService")) {
            throw new InvalidServiceException(
                    "Invalid service: Consul's service mesh is not supported: leave out Kind, Connect and Proxy");
        }
        body.refuse("there is no service mesh, so leave it out", "Connect", "Proxy");
        body.refuse("there are no peers, so leave it out", "PeerName");
        body.refuseScopes();
    }

    /** Returns the port of the instance, which is the default one of several. */
    private static int defaultPort(JsonBody body) {
        int port = body.number("Port");
        List<JsonBody> defaults = body.objects("Ports").stream()
                .filter(each -> each.flag("Default"))
                .toList();
        if (defaults.size() != 1) {
            throw new InvalidServiceException("Invalid Ports: mark exactly one as Default");
        }
        // A service that a client has read has both.
        if (port != 0 && port != defaults.get(0).number("Port")) {
            throw new InvalidServiceException("Invalid service: Port and Ports cannot be combined");
        }
        return defaults.get(0).number("Port");
    }

    private static JsonArray ports(JsonBody body) {
        JsonArray ports = new JsonArray();
        Set<String> names = new HashSet<>();
        for (JsonBody port : body.objects("Ports")) {
            String name = port.text("Name");
            int number = port.number("Port");
            if (name.isBlank() || !names.add(name) || number < 1 || number > MAX_PORT) {
                throw new InvalidServiceException(
                        "Invalid Ports: each needs its own Name, and a Port of 1 to " + MAX_PORT);
            }
            ports.add(JsonObject.of("Name", name, "Port", number, "Default", port.flag("Default")));
            port.refuseUnread();
        }
        return ports;
    }

    /** Returns the weights as Consul reports them; null if they are not set. */
    private static @Nullable StatusWeights weights(JsonBody weights) {
        int passing = weights.number("Passing");
        int warning = weights.number("Warning");
        weights.refuseUnread();
        if (!weights.isSet()) {
            return null;
        }
        if (passing < 1 || warning < 0 || Math.max(passing, warning) > MAX_WEIGHT) {
            throw new InvalidServiceException("Invalid Weights: use 1 to " + MAX_WEIGHT + ", for Warning also 0");
        }
        return new StatusWeights(passing, warning);
    }

    /** Returns the attributes that the registry does not have, without zero values. */
    private static JsonObject attributes(JsonBody body, int port, JsonArray ports) {
        JsonObject attributes = JsonObject.of(Attributes.TAGGED_ADDRESSES, taggedAddresses(body));
        JsonBody locality = new JsonBody(body.object("Locality"));
        attributes.put(Attributes.REGION, locality.text("Region"));
        locality.ignore("Zone");
        locality.refuseUnread();
        String socket = body.text("SocketPath");
        if (!socket.isEmpty() && (port != 0 || body.isSet("Address"))) {
            throw new InvalidServiceException(
                    "Invalid service: SocketPath cannot be combined with an address or a port: remove one of them");
        }
        attributes.put(Attributes.SOCKET_PATH, socket);
        attributes.put(Attributes.PORTS, ports).put(Attributes.ENABLE_TAG_OVERRIDE, body.flag("EnableTagOverride"));
        attributes.getMap().values().removeAll(List.of("", false, new JsonArray(), new JsonObject()));
        return attributes;
    }

    private static JsonObject taggedAddresses(JsonBody body) {
        JsonObject given = body.object("TaggedAddresses");
        JsonObject addresses = new JsonObject();
        for (String tag : given.fieldNames()) {
            if (!(given.getValue(tag) instanceof JsonObject object)) {
                throw new InvalidServiceException(
                        "Request decode failed: TaggedAddresses." + tag + " has to be an object with Address and Port");
            }
            JsonBody address = new JsonBody(object);
            addresses.put(tag, JsonObject.of("Address", address.text("Address"), "Port", address.number("Port")));
            address.refuseUnread();
        }
        return addresses;
    }
}
