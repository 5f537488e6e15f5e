package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.EurekaInstances;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The ways to register an instance. A new one needs one row. */
@SuppressWarnings("ImmutableEnumChecker") // the functions have no state
enum Writer {
    FLAGS(
            "server",
            When.BEFORE_START,
            1,
            (host, one) -> host.agent.withArguments(flags(host, one).toArray(String[]::new))),
    SERVICES_FILE("server", When.BEFORE_START, 3, Writer::servicesFile),
    CONSUL_FILE("consul", When.BEFORE_START, 3, Writer::consulFile),
    RUN("cli", When.RUNNING, 1, Writer::run),
    OWN_API(
            "http",
            When.RUNNING,
            3,
            (host, one) ->
                    host.send("PUT /v1/services/" + one.name() + "/instances/" + one.id() + " " + entry(host, one))),
    CONSUL_AGENT(
            "consul",
            When.RUNNING,
            3,
            (host, one) -> host.send("PUT /v1/agent/service/register " + consulDefinition(host, one))),
    CONSUL_CATALOG("consul", When.RUNNING, 3, Writer::consulCatalog),
    EXTERNAL("http", When.RUNNING, 3, Writer::external),
    REGISTER("cli", When.RUNNING, 3, Writer::register),
    EUREKA("eureka", When.RUNNING, 3, Writer::eureka),
    /** Chooses the id itself. */
    LIBRARY("resolver", When.RUNNING, 3, Writer::library),
    /** The part of the sync that writes. {@code SyncIT} has the way from Kubernetes to it. */
    IMPORTER("kubernetes", When.RUNNING, 1, ImportedInstance::register),
    /** Has no agent that could apply an override. */
    RAW_RECORD("api", When.RUNNING, 3, Writer::rawRecord);

    enum When {
        BEFORE_START,
        RUNNING
    }

    interface Action {
        void register(Host host, Planned instance) throws IOException;
    }

    final String module;
    final When when;
    final int instancesPerHost;
    final Action action;

    Writer(String module, When when, int instancesPerHost, Action action) {
        this.module = module;
        this.when = when;
        this.instancesPerHost = instancesPerHost;
        this.action = action;
    }

    private static List<String> flags(Host host, Planned one) {
        return withPorts(
                one,
                "--service-port=",
                "--service-tag=" + one.tag(),
                "--service=" + one.name(),
                "--service-id=" + one.id(),
                "--service-address=" + one.address(),
                "--service-wan-address=" + one.wanAddress(),
                "--service-port=" + one.port(),
                "--service-weight=" + one.weight(),
                "--check=" + host.check(one));
    }

    private static List<String> withPorts(Planned one, String flag, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        one.ports().forEach((name, number) -> all.add(flag + name + "=" + number));
        return all;
    }

    private static JsonObject fields(Planned one) {
        return JsonObject.of("id", one.id(), "address", one.address(), "port", one.port(), "weight", one.weight())
                .put("tags", List.of(one.tag()))
                .put("ports", one.ports());
    }

    private static JsonObject entry(Host host, Planned one) {
        return fields(one)
                .put("name", one.name())
                .put("wan-address", one.wanAddress())
                .put("checks", JsonArray.of(JsonObject.of("http", host.check(one))));
    }

    private static void servicesFile(Host host, Planned one) throws IOException {
        JsonObject file = JsonObject.of("services", JsonArray.of(entry(host, one)));
        Files.writeString(host.directory.resolve("services/" + one.port() + ".json"), file.encode());
    }

    private static JsonObject consulFields(Planned one) {
        JsonArray ports = JsonArray.of(JsonObject.of("Name", "main", "Port", one.port(), "Default", true));
        one.ports().forEach((name, number) -> ports.add(JsonObject.of("Name", name, "Port", number)));
        return JsonObject.of("ID", one.id(), "Address", one.address(), "Tags", List.of(one.tag()))
                .mergeIn(one.ports().isEmpty() ? JsonObject.of("Port", one.port()) : JsonObject.of("Ports", ports))
                .put("TaggedAddresses", Map.of("wan", Map.of("Address", one.wanHost(), "Port", one.wanPort())))
                .put("Weights", JsonObject.of("Passing", one.weight() / 100, "Warning", one.warningWeight() / 100));
    }

    private static JsonObject consulDefinition(Host host, Planned one) {
        return consulFields(one)
                .put("Name", one.name())
                .put("Check", JsonObject.of("HTTP", host.check(one), "Interval", "2s"));
    }

    private static void consulFile(Host host, Planned one) throws IOException {
        JsonObject file = JsonObject.of("service", consulDefinition(host, one));
        Files.writeString(host.directory.resolve("consul/" + one.port() + ".json"), file.encode());
    }

    /** The instances of a host share a node, whose address each of them changes. */
    private static void consulCatalog(Host host, Planned one) {
        JsonObject check = JsonObject.of("Name", "c" + one.port(), "ServiceID", one.id(), "Status", one.status());
        // A node with a host name is another host, whose loopback addresses the second site would leave out.
        String node = one.address().replace(Host.SERVICE_HOST, "127.0.0.1");
        JsonObject body = JsonObject.of("Node", "ext-" + host.agent, "Address", node, "Check", check)
                .put("Service", consulFields(one).put("Service", one.name()));
        host.send("PUT /v1/catalog/register " + body);
    }

    private static void external(Host host, Planned one) {
        JsonArray checks = JsonArray.of(JsonObject.of("target", host.check(one)));
        host.send("POST /v1/external "
                + fields(one)
                        .put("service", one.name())
                        .put("wanAddress", one.wanAddress())
                        .put("checks", checks));
    }

    private static void register(Host host, Planned one) {
        List<String> words = withPorts(
                one,
                "--port=",
                "register",
                one.name(),
                "--tag=" + one.tag(),
                "--id=" + one.id(),
                "--address=" + one.address(),
                "--wan-address=" + one.wanAddress(),
                "--port=" + one.port(),
                "--weight=" + one.weight(),
                "--check=" + host.check(one));
        host.command(words.toArray(String[]::new));
    }

    private static void run(Host host, Planned one) throws IOException {
        List<String> words = new ArrayList<>(List.of("run", host.endpoints(), "--ttl=60s"));
        words.addAll(flags(host, one));
        words.addAll(List.of("--", "cat"));
        host.onClose(new RunningCommand(host.directory, words)::close);
    }

    private static void library(Host host, Planned one) {
        Health health = switch (one.status()) {
            case "passing" -> Health.passing();
            case "warning" -> Health.warning("slow");
            default -> Health.critical("down");
        };
        Instance options = Instance.of(one.name(), one.port());
        for (var port : one.ports().entrySet()) {
            options = options.withPort(port.getKey(), port.getValue());
        }
        host.library.register(options.withTags(one.tag())
                .withAddress(one.address())
                .withWanAddress(one.wanAddress())
                .withWeight(one.weight())
                .withHealth(() -> health)
                .withTtl(Duration.ofMinutes(1))
                .withDrainDelay(Duration.ZERO));
    }

    /** Eureka has no tags, so an override sets it. */
    private static void eureka(Host host, Planned one) {
        JsonObject instance = EurekaInstances.of(one.name(), one.id(), one.address(), one.port(), 3_600)
                .put("status", one.status().equals("passing") ? "UP" : "DOWN")
                .put("metadata", JsonObject.of("weight", Integer.toString(one.weight())));
        assertEquals(
                204,
                host.callers
                        .send(Who.LOCAL, host.port, EurekaInstances.register(instance))
                        .statusCode());
        host.send("POST /v1/services/" + one.name() + "/instances/" + one.id() + "/override "
                + JsonObject.of("tags", List.of(one.tag())));
    }

    private static void rawRecord(Host host, Planned one) {
        String key = Labels.of(one.name()) + "/raw-" + one.port();
        JsonObject record = fields(one)
                .put("service", Labels.of(one.name()))
                .put("id", "raw-" + one.port())
                .put("status", one.status())
                .put("agent", JsonObject.of("id", "other"))
                .put("consul", JsonObject.of("name", one.name(), "id", one.id(), "wanAddress", one.wanAddress()));
        put(host, "rollcall/instances/" + key, record);
        if (Planned.getsTraffic(one.status())) {
            String socket = new Authority(one.address(), one.port()).toString();
            put(host, "rollcall/endpoints/" + key, JsonObject.of("Addr", socket, "Metadata", fields(one)));
        }
    }

    private static void put(Host host, String key, JsonObject value) {
        host.callers.etcd(Who.LOCAL, host.port, "kv/put", "{'key':<" + key + ">,'value':<" + value + ">}");
    }
}
