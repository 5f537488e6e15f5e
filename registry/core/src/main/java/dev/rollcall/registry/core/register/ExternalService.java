package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a service without an agent, as the key {@code rollcall/external/<service>/<id>} has it.
 *
 * @param definition has an id and an address
 * @param node in place of the name of an agent
 * @param nodeAddress empty if it is that of the service
 * @param user who has registered it; empty without authentication
 * @param nodeState a copy from the {@link dev.rollcall.registry.core.agents.ExternalNode}
 * @param owner see {@link dev.rollcall.registry.model.Setting#owner}
 */
public record ExternalService(
        ServiceDefinition definition, String node, String nodeAddress, String user, NodeState nodeState, String owner) {
    public static final String PREFIX = "rollcall/external/";

    /** The node of services that were registered without one. */
    public static final String DEFAULT_NODE = "external";

    /** The action of a check whose status is its initial one, and whose output is its notes. */
    public static final CheckAction FIXED_STATUS = new CheckAction.Fixed();

    /** Maximum number of external instances in a cluster. */
    public static final int MAX = 1_000;

    private static final int MAX_CHARACTERS = 32 << 10;
    private static final int MAX_CHECKS = 8;

    /** Marks a URL whose parameters any reader may see. A fragment passes through every API, and is not sent by the check. */
    private static final String NO_SECRET = "#public";

    /** One agent runs the checks of all teams. */
    private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

    private static final Pattern WITHOUT_HOST = Pattern.compile("([A-Za-z]+://)?(?=:[^:/@]+(/|$))");

    private static final Pattern SECRET_HEADER =
            Pattern.compile("auth|cookie|token|key|secret", Pattern.CASE_INSENSITIVE);

    /** @throws InvalidServiceException if a check cannot run on any agent, or would store a secret */
    public ExternalService {
        if (definition.address() == null) {
            throw new InvalidServiceException("an external service needs an address");
        }
        List<CheckDefinition> checks = new ArrayList<>(definition.checks());
        checks.replaceAll(check -> check.action().equals(DefinitionJson.STORED_FIXED_STATUS)
                ? check.toBuilder().action(FIXED_STATUS).build()
                : check);
        definition = definition.withChecks(checks).at(definition.address());
        node = new AgentIdentity(node, 0).id();
        nodeAddress = nodeAddress.isEmpty() ? "" : HostPort.requireHost("node address", nodeAddress);
        user = InstanceUsers.truncated(user);
        if (definition.checks().size() > MAX_CHECKS) {
            throw new InvalidServiceException("an external service has at most " + MAX_CHECKS + " checks");
        }
        definition.checks().forEach(ExternalService::requireAllowed);
    }

    /** Creates a service without an owner. */
    public ExternalService(
            ServiceDefinition definition, String node, String nodeAddress, String user, NodeState nodeState) {
        this(definition, node, nodeAddress, user, nodeState, "");
    }

    public ExternalService ownedBy(String name) {
        return new ExternalService(definition, node, nodeAddress, user, nodeState, name);
    }

    /** Creates a service on a node without metadata and checks. */
    public ExternalService(ServiceDefinition definition, String node, String nodeAddress, String user) {
        this(definition, node, nodeAddress, user, NodeState.NONE);
    }

    /** Returns the service after a change of its node. An inherited address moves with it. */
    public ExternalService on(String address, NodeState state) {
        boolean moves = !address.isEmpty() && definition.attributes().addressInherited();
        return new ExternalService(moves ? definition.withAddress(address) : definition, node, address, user, state);
    }

    /**
     * Completes the target of a check that has a port and no host, such as {@code tcp://:9000}. The default, {@code localhost}, would be a voter.
     *
     * @param address of the service; empty if it is unknown
     */
    public static String targetAt(String address, String target) {
        Matcher start = WITHOUT_HOST.matcher(target);
        if (!start.lookingAt()) {
            return target;
        }
        if (address.isEmpty()) {
            throw new InvalidServiceException(
                    "the check of an external service needs a host: add one, or send the service with its address");
        }
        String host = HostPort.requireHost("address", address);
        return start.group() + (host.contains(":") ? "[" + host + "]" : host) + target.substring(start.end());
    }

    private static void requireAllowed(CheckDefinition check) {
        CheckAction action = check.action();
        CheckTls tls = action.tls();
        String problem = null;
        if (action instanceof CheckAction.Command) {
            problem = "cannot run a command, because any voter may run it";
        } else if (action instanceof CheckAction.Ttl) {
            problem = "cannot have a TTL, because no agent would receive its reports";
        } else if (tls != null && tls.caFile() != null) {
            problem = "cannot have a CA file, because any voter may run it";
        } else if (action instanceof CheckAction.Http http
                && (!http.url().equals(http.url().endsWith(NO_SECRET) ? http.target() : http.publicTarget())
                        || http.headers().keySet().stream().anyMatch(SECRET_HEADER.asPredicate()))) {
            problem =
                    "is kept in the store, so it cannot have credentials or parameters in its URL, or credentials in a header"
                            + " (end the URL with " + NO_SECRET + " if its parameters are no secret)";
        } else if (check.interval().compareTo(MIN_INTERVAL) < 0) {
            problem = "needs an interval of at least " + MIN_INTERVAL.toMillis() + "ms";
        }
        if (problem != null) {
            throw new InvalidServiceException("the check of an external service " + problem
                    + ": use a plain http, tcp or grpc check, or put the service into the services file of an agent");
        }
    }

    public String service() {
        return definition.name();
    }

    public String id() {
        return String.valueOf(definition.id());
    }

    /** Returns its memory at the agent that checks it, which has the state of the node as objects, as a text and in the record. */
    public long heapBytes() {
        return definition.heapBytes() + 4 * Footprint.of(nodeState.encode());
    }

    public boolean isOn(String name) {
        return node.equalsIgnoreCase(name);
    }

    public String key() {
        return key(service(), id());
    }

    public static String key(String service, String id) {
        return PREFIX + service + "/" + id;
    }

    /** @throws InvalidServiceException if the definition is too large */
    public String encode() {
        JsonObject json = DefinitionJson.encode(definition)
                .put("addressInherited", definition.attributes().addressInherited())
                .put("node", node)
                .put("nodeAddress", nodeAddress)
                .put("user", user)
                .put("nodeState", nodeState.encode());
        return requireSize((owner.isEmpty() ? json : json.put("owner", owner)).encode());
    }

    private static String requireSize(String value) {
        if (value.length() > MAX_CHARACTERS) {
            throw new InvalidServiceException("the definition of an external service has at most " + MAX_CHARACTERS
                    + " characters: use fewer tags, metadata and checks");
        }
        return value;
    }

    /** @throws InvalidServiceException if the value is not valid, or does not match its key */
    public static ExternalService decode(KeyValue.Pair pair) {
        JsonObject encoded = JsonInput.object("it", requireSize(pair.value()));
        JsonReader json = new JsonReader(encoded);
        if (!json.has("addressInherited")) {
            // Stored form: in 0.2.0, each service at the address of its node moves with it.
            encoded.put("addressInherited", json.text("nodeAddress").equals(json.text("address")));
        }
        ExternalService decoded = new ExternalService(
                DefinitionJson.decode(encoded),
                json.text("node"),
                json.text("nodeAddress"),
                json.text("user"),
                NodeState.decode(json.text("nodeState")),
                json.text("owner"));
        if (!pair.key().equals(decoded.key())) {
            throw new InvalidServiceException("it does not match its key");
        }
        return decoded;
    }

    /**
     * Returns the instance before any agent has run the checks of this definition.
     *
     * @param stored the instance of the previous definition, whose override and health continue; null for none
     */
    public ServiceInstance instanceAfter(@Nullable ServiceInstance stored) {
        ServiceDefinition served = SavedDefinitions.served(definition);
        InstanceDetails earlier = stored == null ? InstanceDetails.NONE : stored.details();
        List<CheckSummary> checks = new ArrayList<>();
        for (CheckDefinition check : served.checks()) {
            if (check.setsTag()) {
                continue;
            }
            Optional<CheckSummary> known = earlier.checks().stream()
                    .filter(summary -> summary.id().equals(check.id()))
                    .findFirst();
            Status status = check.initialStatus();
            String output = known.map(CheckSummary::output).orElse("");
            if (check.action().equals(FIXED_STATUS)) {
                output = new CheckResult(CheckResult.Outcome.PASS, check.notes()).summary();
            } else {
                boolean keepsTraffic = stored != null && stored.isEndpoint() && status == Status.STARTING;
                status = known.map(CheckSummary::status).orElse(keepsTraffic ? Status.PASSING : status);
            }
            String name = PlainText.escape(check.name());
            checks.add(new CheckSummary(
                    check.id(), name, check.type().text(), status, status == Status.PASSING ? output : ""));
        }
        NodeHealth host = NodeHealth.of(nodeState, true, false);
        List<Status> own = checks.stream().map(CheckSummary::status).toList();
        Status status =
                earlier.override().maintenance() != null ? Status.DRAINING : host.worst(HealthChecks.worst(own));
        ServiceInstance tagged = CheckTags.apply(
                ServiceInstance.of(definition, status, new AgentIdentity(node, 0)),
                tag -> stored != null && CheckTags.continues(stored, definition, tag));
        Liveness liveness =
                stored != null && stored.hostPort().equals(tagged.hostPort()) ? stored.liveness() : Liveness.NONE;
        ServiceInstance full = earlier.override()
                .applyTo(tagged.withDetails(new InstanceDetails(
                        stored != null && stored.status() == status ? earlier.reason() : "",
                        checks,
                        definition.attributes(),
                        nodeAddress,
                        InstanceUsers.of(user, earlier.users().drain()),
                        InstanceOverride.NONE,
                        InstanceOrigin.EXTERNAL,
                        host.encoded(),
                        liveness.withPortOpen(liveness.portOpen() && status == Status.CRITICAL))));
        return WarmUp.atStep(full, WarmUp.stepAfter(stored, full.port(), full.address()));
    }
}
