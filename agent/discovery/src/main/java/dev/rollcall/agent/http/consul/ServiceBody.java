package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.http.consul.common.JsonBody;
import dev.rollcall.registry.dns.DerivedLabel;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts service definitions of Consul clients. */
public final class ServiceBody {
    private static final int MAX_NAME = 512;
    private static final int MAX_WEIGHT = 65_535;
    private static final int MAX_PORT = 65_535;

    private ServiceBody() {}

    /**
     * Converts a service. The id, and a name that is not a DNS label, are replaced by derived ones and kept as {@link
     * Attributes}.
     *
     * @param agent name of this agent
     * @throws InvalidServiceException if the definition is invalid or needs a part of Consul that is not supported
     */
    public static ServiceDefinition parse(JsonBody body, String agent) {
        String name = body.text("Name").isEmpty() ? body.text("Service") : body.text("Name");
        if (name.isEmpty()) {
            throw new InvalidServiceException("Missing service name");
        }
        refuseUnsupported(body);
        String id = body.text("ID").isEmpty() ? name : body.text("ID");
        if (Math.max(name.length(), id.length()) > MAX_NAME) {
            throw new InvalidServiceException(
                    "Invalid service: its name or id is longer than " + MAX_NAME + " characters");
        }
        ServiceDefinition.Builder service = ServiceDefinition.named(DerivedLabel.of(name))
                .id(DerivedLabel.ofInstance(id, agent))
                .address(body.text("Address").isEmpty() ? null : body.text("Address"))
                .port(port(body))
                .zone(new JsonBody(body.object("Locality")).text("Zone"))
                .withoutPortCheck()
                .consul(attributes(body, name, id));
        body.texts("Tags").stream().filter(tag -> !tag.isEmpty()).distinct().forEach(service::tag);
        body.textMap("Meta").forEach(service::meta);
        JsonObject weights = weights(new JsonBody(body.object("Weights")));
        if (weights != null) {
            service.weight(Math.min(MAX_WEIGHT, weights.getInteger("Passing") * ServiceEntry.WEIGHT_UNIT));
        }
        // For rollcall run: a unit of Consul's weights is too coarse.
        if (body.number("RollcallWeight") != 0) {
            service.weight(body.number("RollcallWeight"));
        }
        List<JsonBody> checks = new ArrayList<>(body.objects("Checks"));
        JsonBody check = new JsonBody(body.object("Check"));
        if (check.isSet()) {
            checks.add(0, check);
        }
        List<CheckDefinition> parsed = new ArrayList<>();
        for (int number = 1; number <= checks.size(); number++) {
            String defaultId = checkId(id, number, checks.size());
            parsed.add(CheckBody.parse(checks.get(number - 1), defaultId, Check.defaultName(name)));
        }
        // Consul's API has no word for starting, which the process of rollcall run is until its checks pass.
        boolean ofRun = parsed.stream().anyMatch(CheckDefinition::isHeartbeatOfRun);
        for (CheckDefinition each : parsed) {
            boolean starting = ofRun && each.initialStatus() == Status.CRITICAL;
            service.check(
                    starting ? each.toBuilder().initialStatus(Status.STARTING).build() : each);
        }
        // There are no ACLs. The others are fields of a service that the client has read.
        body.ignore("Token", "Service", "Datacenter", "ContentHash", "CreateIndex", "ModifyIndex");
        body.refuseUnread();
        return service.build();
    }

    /** Returns the default id of a check of a service, counted from 1. */
    public static String checkId(String serviceId, int number, int checks) {
        return "service:" + serviceId + (checks == 1 ? "" : ":" + number);
    }

    private static void refuseUnsupported(JsonBody body) {
        JsonBody connect = new JsonBody(body.object("Connect"));
        // An empty SidecarService requests a proxy with default settings.
        if (!List.of("", "typical").contains(body.text("Kind"))
                || connect.isSet()
                || connect.has("SidecarService")
                || body.isSet("Proxy")) {
            throw new InvalidServiceException(
                    "Invalid service: Consul's service mesh is not supported: leave out Kind, Connect and Proxy");
        }
        body.refuse("leave it out", "PeerName");
        body.refuseScopes();
    }

    /** Returns the port of the instance, which is the default one of several. */
    private static int port(JsonBody body) {
        int port = body.number("Port");
        List<JsonBody> ports = body.objects("Ports");
        if (body.isSet("SocketPath") && (port != 0 || !ports.isEmpty() || body.isSet("Address"))) {
            throw new InvalidServiceException(
                    "Invalid service: SocketPath cannot be combined with an address or a port");
        }
        if (ports.isEmpty()) {
            return port;
        }
        List<JsonBody> defaults =
                ports.stream().filter(each -> each.flag("Default")).toList();
        if (defaults.size() != 1) {
            throw new InvalidServiceException("Invalid Ports: mark exactly one as Default");
        }
        // A service that a client has read has both.
        if (port != 0 && port != defaults.get(0).number("Port")) {
            throw new InvalidServiceException("Invalid service: Port and Ports cannot be combined");
        }
        return defaults.get(0).number("Port");
    }

    private static JsonArray ports(List<JsonBody> given) {
        JsonArray ports = new JsonArray();
        Set<String> names = new HashSet<>();
        for (JsonBody port : given) {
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
    private static @Nullable JsonObject weights(JsonBody weights) {
        int passing = weights.number("Passing");
        int warning = weights.number("Warning");
        weights.refuseUnread();
        if (Math.min(passing, warning) < 0 || Math.max(passing, warning) > MAX_WEIGHT) {
            throw new InvalidServiceException("Invalid Weights: use 1 to " + MAX_WEIGHT + ", for Warning also 0");
        }
        return weights.isSet()
                ? new JsonObject().put("Passing", Math.max(1, passing)).put("Warning", warning)
                : null;
    }

    /** Returns the attributes that the registry does not have. */
    private static String attributes(JsonBody body, String name, String id) {
        JsonObject attributes = new JsonObject().put(Attributes.ID, id);
        if (!DerivedLabel.of(name).equals(name)) {
            attributes.put(Attributes.NAME, name);
        }
        if (!body.object("TaggedAddresses").isEmpty()) {
            attributes.put(Attributes.TAGGED_ADDRESSES, taggedAddresses(body.object("TaggedAddresses")));
        }
        JsonObject weights = weights(new JsonBody(body.object("Weights")));
        if (weights != null) {
            attributes.put(Attributes.WEIGHTS, weights);
        }
        JsonBody locality = new JsonBody(body.object("Locality"));
        String region = locality.text("Region");
        locality.ignore("Zone");
        locality.refuseUnread();
        if (!region.isEmpty()) {
            attributes.put(Attributes.REGION, region);
        }
        if (body.isSet("SocketPath")) {
            attributes.put(Attributes.SOCKET_PATH, body.text("SocketPath"));
        }
        if (body.isSet("Ports")) {
            attributes.put(Attributes.PORTS, ports(body.objects("Ports")));
        }
        if (body.flag("EnableTagOverride")) {
            attributes.put(Attributes.ENABLE_TAG_OVERRIDE, true);
        }
        return attributes.encode();
    }

    private static JsonObject taggedAddresses(JsonObject given) {
        JsonObject addresses = new JsonObject();
        for (String tag : given.fieldNames()) {
            if (!(given.getValue(tag) instanceof JsonObject object)) {
                throw new InvalidServiceException(
                        "Request decode failed: TaggedAddresses." + tag + " has to be an object with Address and Port");
            }
            JsonBody address = new JsonBody(object);
            addresses.put(
                    tag,
                    new JsonObject().put("Address", address.text("Address")).put("Port", address.number("Port")));
            address.refuseUnread();
        }
        return addresses;
    }
}
