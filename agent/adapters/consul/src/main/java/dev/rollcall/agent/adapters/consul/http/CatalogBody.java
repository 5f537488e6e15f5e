package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.StatusWeights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code /v1/catalog/register}.
 *
 * @param node without checks
 * @param keepNode whether a node that exists stays as it is
 * @param serviceId of the service, or of the checks if there is none; empty if the request is about the node alone
 * @param checks those of the service
 * @param nodeChecks those without a service and without a definition
 * @param wasRead whether the service has an index, so that the client writes back what it has read
 * @param keepProbes whether a check has the field {@code Definition} or {@code Type}, as in responses, which may conceal its target
 */
record CatalogBody(
        ExternalNode node,
        boolean keepNode,
        @Nullable ServiceDefinition service,
        String serviceId,
        List<CheckDefinition> checks,
        List<NodeState.Check> nodeChecks,
        boolean wasRead,
        boolean keepProbes)
        implements ExternalRegistrar.Request {

    /** @throws InvalidServiceException if the body is not valid */
    static CatalogBody parse(JsonBody body) {
        String name = body.text("Node");
        boolean keepNode = body.flag("SkipNodeUpdate");
        if (body.text("Address").isEmpty() && !keepNode) {
            throw new InvalidServiceException("Must provide address if SkipNodeUpdate is not set");
        }
        String nodeAddress = ServiceBody.address(body);
        var state =
                new NodeState(body.text("ID"), body.textMap("NodeMeta"), body.textMap("TaggedAddresses"), List.of());
        ExternalNode node = new ExternalNode(name, nodeAddress, state);
        List<JsonBody> given = body.checks();
        ServiceDefinition service = service(body.object("Service"), name, node.address());
        body.refuse("a node has none, so set it in Service", "Locality");
        body.refuseUnread();
        Stream<String> serviceIds =
                given.stream().map(check -> check.text("ServiceID")).filter(id -> !id.isEmpty());
        String serviceId = service != null
                ? service.registeredId()
                : serviceIds.findFirst().orElse("");
        List<CheckDefinition> checks = new ArrayList<>(service == null ? List.of() : service.checks());
        List<NodeState.Check> nodeChecks = new ArrayList<>();
        String address = service == null ? "" : Objects.requireNonNullElse(service.address(), node.address());
        for (JsonBody each : given) {
            CheckDefinition check = check(each, serviceId, address);
            if (each.text("ServiceID").isEmpty() && check.action().equals(ExternalService.FIXED_STATUS)) {
                String title = each.text("Name");
                String type = each.text("Type");
                nodeChecks.add(new NodeState.Check(
                        check.id(), title, type, check.initialStatus(), each.text("Notes"), each.text("Output")));
            } else if (serviceId.isEmpty()) {
                throw new InvalidServiceException(
                        "only checks of a service are run: add Service or ServiceID, or leave out the Definition of the check");
            } else if (!each.text("Type").equals("maintenance")) {
                // A copy of the check that stands for a drain would outlast it.
                checks.add(check);
            }
        }
        boolean wasRead = new JsonBody(body.object("Service")).isSet("ModifyIndex");
        boolean keepProbes = wasRead || given.stream().anyMatch(check -> check.has("Definition") || check.has("Type"));
        return new CatalogBody(node, keepNode, service, serviceId, checks, nodeChecks, wasRead, keepProbes);
    }

    private static @Nullable ServiceDefinition service(JsonObject json, String node, String nodeAddress) {
        if (!new JsonBody(json).isSet()) {
            return null;
        }
        // A native service needs nothing of the mesh from an agent.
        boolean isNative = JsonObject.of("Native", true).equals(json.getValue("Connect"));
        if (isNative) {
            json.remove("Connect");
        }
        JsonBody fields = new JsonBody(json);
        String address = fields.isSet("Address") ? ServiceBody.address(fields) : nodeAddress;
        json.forEach(field -> {
            if (field.getKey().matches("(?i)checks?")) {
                completeTargets(field.getValue(), address);
            }
        });
        ServiceDefinition service = ServiceBody.parse(new JsonBody(json), node);
        if (!isNative) {
            return service;
        }
        JsonObject given = Attributes.of(service.attributes()).json();
        String extension = given.copy().put(Attributes.CONNECT_NATIVE, true).encode();
        return service.toBuilder()
                .attributes(all -> all.withConsulExtension(extension))
                .build();
    }

    /** A check with a definition is run; one without has the status that the client sets. */
    private static CheckDefinition check(JsonBody body, String serviceId, String address) {
        if (!List.of("", serviceId).contains(body.text("ServiceID"))) {
            throw new InvalidServiceException(
                    "the checks of one request have to belong to one service: send a request for each");
        }
        String id = body.firstText("CheckID", "Name");
        if (id.isEmpty()) {
            throw new InvalidServiceException("Missing CheckID or Name of a check");
        }
        JsonObject fields = body.object("Definition").copy();
        // Consul's Go client sends each duration under two names, and node-consul only under the longer one.
        for (String name : List.of("Interval", "Timeout", "DeregisterCriticalServiceAfter")) {
            Object duration = fields.remove(name + "Duration");
            if (!new JsonBody(fields).isSet(name)) {
                fields.put(name, duration);
            }
        }
        completeTargets(fields, address);
        boolean probed = new JsonBody(fields).isSet();
        String notes = !probed && !body.text("Output").isEmpty() ? body.text("Output") : body.text("Notes");
        fields.put("Name", body.text("Name")).put("Notes", notes).put("Status", body.text("Status"));
        body.refuseScopes();
        body.refuse("move it into Definition", "HTTP", "TCP", "GRPC");
        // Fields of a check that the client has read.
        body.ignore("Node", "Notes", "Output", "ServiceName", "ServiceTags", "Type", "Interval", "Timeout");
        body.ignore("CreateIndex", "ModifyIndex");
        body.refuseUnread();
        CheckDefinition check = CheckBody.parse(new JsonBody(probed ? fields : fields.put("TTL", "1h")), id, id);
        return probed
                ? check
                : check.toBuilder().action(ExternalService.FIXED_STATUS).build();
    }

    /** Adds the address to the targets without a host, in a check or a list of checks. */
    private static void completeTargets(@Nullable Object checks, String address) {
        if (checks instanceof JsonArray list) {
            list.forEach(check -> completeTargets(check, address));
        } else if (checks instanceof JsonObject check) {
            check.getMap()
                    .replaceAll((name, value) -> name.matches("(?i)http|tcp|grpc") && value instanceof String target
                            ? ExternalService.targetAt(address, target)
                            : value);
        }
    }

    /** Returns the node after this request. As in Consul, it keeps the checks that the request does not name. */
    @Override
    public ExternalNode after(Optional<ExternalNode> stored) {
        ExternalNode base = keepNode ? stored.orElse(node) : node;
        Map<String, NodeState.Check> all = new LinkedHashMap<>();
        stored.ifPresent(earlier -> earlier.state().checks().forEach(check -> all.put(key(check.id()), check)));
        nodeChecks.forEach(check -> all.put(key(check.id()), check));
        return new ExternalNode(base.name(), base.address(), base.state().withChecks(List.copyOf(all.values())));
    }

    private static String key(String checkId) {
        return checkId.toLowerCase(Locale.ROOT);
    }

    /** Keeps the checks that the request does not name, and what a client that writes back cannot have read. */
    @Override
    public ServiceDefinition serviceAfter(Optional<ServiceDefinition> stored) {
        ServiceDefinition earlier = stored.orElse(service);
        if (earlier == null) {
            throw new InvalidServiceException("the service of the check has just been deregistered: register it again");
        }
        Map<String, CheckDefinition> all = new LinkedHashMap<>();
        earlier.checks().forEach(check -> all.put(key(check.id()), check));
        checks.forEach(check -> all.merge(key(check.id()), check, this::checkAfter));
        ServiceDefinition given = Objects.requireNonNullElse(service, earlier);
        ServiceDefinition.Builder changed = given.withChecks(List.copyOf(all.values())).toBuilder();
        boolean sameAddress = service == null || (wasRead && Objects.equals(given.address(), earlier.address()));
        if (sameAddress && earlier.attributes().addressInherited()) {
            changed.address(null);
        }
        boolean samePort = wasRead && given.port() == earlier.port();
        if (samePort && given.attributes().ports().isEmpty()) {
            changed.attributes(sent -> sent.withPorts(earlier.attributes().ports()));
        }
        if (wasRead) {
            changed.warmUp(earlier.attributes().warmUp().time());
        }
        StatusWeights shown = StatusWeights.of(earlier.weight());
        if (wasRead && shown.equals(given.attributes().weights())) {
            changed.weight(earlier.weight());
        }
        return changed.build();
    }

    private CheckDefinition checkAfter(CheckDefinition earlier, CheckDefinition given) {
        JsonObject probe = CheckDefinitions.encode(earlier);
        JsonObject sent = CheckDefinitions.encode(given);
        boolean kept = !probe.isEmpty() && (sent.isEmpty() ? keepProbes : wasRead && sent.equals(probe));
        return kept ? earlier.toBuilder().name(given.name()).build() : given;
    }

    /** Whether the request names this instance of an agent, which lets the catalog set its tags. */
    boolean overridesTagsOf(ServiceInstance one) {
        return !one.details().external()
                && one.agent().id().equalsIgnoreCase(node.name())
                && one.registeredId().equalsIgnoreCase(serviceId)
                && Attributes.of(one.details().attributes()).flag(Attributes.ENABLE_TAG_OVERRIDE);
    }
}
