package dev.rollcall.agent.testing.it.agreement;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.EurekaInstances;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The ways to find the endpoints of a service, each with what its protocol can express. A new one needs one row. */
@SuppressWarnings("ImmutableEnumChecker") // the functions have no state
enum Reader {
    LOOKUP("http", all -> all, (host, asked) -> endpoints(host.get("/v1/services/" + asked.target()))),
    RECORDS("http", all -> all, (host, asked) -> records(host, "/v1/services/" + asked.name() + "?all=true", asked)),
    FILTER("http", all -> all, (host, asked) -> records(host, "/v1/instances" + filter(asked.name()), asked)),
    SEARCH("http", all -> all, (host, asked) -> records(host, "/v1/instances?search=" + asked.name(), asked)),
    STREAM("http", all -> all, (host, asked) -> stream(host, asked.target())),
    HISTORY("http", Seen::withoutWeight, (host, asked) -> history(host, asked.name())),
    PROMETHEUS("http", Seen::withoutWeight, Reader::prometheus),
    RESOLVE("http", Seen::withoutNames, (host, asked) -> DnsLookups.overJson(host, asked.dnsName())),
    DNS("dns", Seen::withoutNames, (host, asked) -> DnsLookups.overUdp(host, asked.dnsName())),
    XDS("xds", all -> all.withoutNames().resolved(), (host, asked) -> XdsSubscriber.endpoints(host, asked.target())),
    CONSUL("consul", Seen::inUnitsOf100, Reader::consul),
    EUREKA_APPLICATION(
            "eureka", all -> all.withoutId().withoutWeight(), (host, asked) -> eureka(host, "/" + asked.name(), asked)),
    EUREKA_LIST("eureka", all -> all.withoutId().withoutWeight(), (host, asked) -> eureka(host, "", asked)),
    TEMPLATE("cli", all -> all, (host, asked) -> template(host, asked.target())),
    COMMAND("cli", all -> all, Reader::command),
    LIBRARY("resolver", all -> all, (host, asked) -> library(host, asked.target())),
    /** Takes only the label. */
    ENDPOINT_KEYS("api", Seen::withoutNames, (host, asked) -> endpointKeys(host, asked.name()));

    interface Action {
        List<Seen> find(Host host, Asked asked) throws Exception;
    }

    final String module;
    final UnaryOperator<Seen> expressible;
    final Action action;

    Reader(String module, UnaryOperator<Seen> expressible, Action action) {
        this.module = module;
        this.expressible = expressible;
        this.action = action;
    }

    boolean takesTargets() {
        return this != HISTORY && this != ENDPOINT_KEYS && !module.equals("eureka");
    }

    /** The lists of all services are of one site, and never fail over. */
    boolean mergesSites() {
        return (showsSplits() && this != FILTER && this != SEARCH) || this == EUREKA_APPLICATION;
    }

    /** Prometheus scrapes each instance, whatever its share. */
    boolean showsSplits() {
        return takesTargets() && this != PROMETHEUS;
    }

    static Stream<JsonObject> objects(@Nullable JsonArray array) {
        return array == null ? Stream.empty() : array.stream().map(JsonObject.class::cast);
    }

    private static String filter(String name) {
        return "?filter=" + URLEncoder.encode("service == \"" + name + "\"", UTF_8);
    }

    private static Seen instance(JsonObject json) {
        return new Seen(
                json.getString("name", json.getString("service")),
                json.getString("registeredId", json.getString("id")),
                json.getString("address"),
                json.getInteger("port"),
                json.getInteger("effectiveWeight", json.getInteger("weight")));
    }

    private static List<Seen> endpoints(JsonObject body) {
        return objects(body.getJsonArray("endpoints")).map(Reader::instance).toList();
    }

    private static List<Seen> records(Host host, String path, Asked asked) {
        return objects(host.get(path + asked.parameters()).getJsonArray("instances"))
                .filter(record -> asked.shares()
                        ? !record.containsKey("noTraffic")
                        : Planned.getsTraffic(record.getString("status")))
                .map(record -> asked.shares() ? record.put("effectiveWeight", 100 * record.getDouble("share")) : record)
                .map(Reader::instance)
                .toList();
    }

    private static List<Seen> stream(Host host, String name) {
        return host.follow("stream " + name, listener -> {
            String request = "GET /v1/services/" + name;
            Stream<String> lines = host.callers
                    .later(
                            Who.LOCAL,
                            host.port,
                            request,
                            HttpResponse.BodyHandlers.ofLines(),
                            "Accept",
                            "text/event-stream")
                    .join()
                    .body();
            new Thread(() -> readEvents(lines, listener)).start();
        });
    }

    private static void readEvents(Stream<String> lines, Consumer<List<Seen>> listener) {
        try (lines) {
            lines.filter(line -> line.startsWith("data:"))
                    .forEach(line -> listener.accept(endpoints(new JsonObject(line.substring("data:".length())))));
        } catch (UncheckedIOException ended) {
            // The stream ends with its agent.
        }
    }

    private static List<Seen> history(Host host, String name) {
        JsonObject body = host.get("/v1/services/" + name + "/history?limit=1000");
        Map<String, JsonObject> latest = new HashMap<>();
        objects(body.getJsonArray("events")).forEach(event -> latest.putIfAbsent(event.getString("instance"), event));
        return latest.values().stream()
                .filter(event -> Planned.getsTraffic(event.getString("status")))
                .map(event -> Seen.at(
                        event.getString("name", body.getString("service")),
                        event.getString("registeredId", event.getString("instance")),
                        event.getString("address"),
                        0))
                .toList();
    }

    private static List<Seen> prometheus(Host host, Asked asked) {
        List<Seen> found = new ArrayList<>();
        objects(new JsonArray(host.send("GET /v1/prometheus/targets" + filter(asked.name()) + asked.parameters())))
                .forEach(target -> {
                    UnaryOperator<String> label =
                            key -> target.getJsonObject("labels").getString("__meta_rollcall_" + key);
                    if (Planned.getsTraffic(label.apply("status"))) {
                        String socket = target.getJsonArray("targets").getString(0);
                        found.add(Seen.at(label.apply("name"), label.apply("registered_id"), socket, 0));
                    }
                });
        return found;
    }

    /** Selects as Consul's clients do: the worst check decides. Consul has the weight 0 for the smallest share. */
    private static List<Seen> consul(Host host, Asked asked) {
        String request = "GET /v1/health/service/" + asked.name() + "?tag=" + asked.tag() + "&dc=" + asked.site();
        List<Seen> found = new ArrayList<>();
        objects(new JsonArray(host.send(request))).forEach(entry -> {
            List<String> checks = objects(entry.getJsonArray("Checks"))
                    .map(check -> check.getString("Status"))
                    .toList();
            JsonObject service = entry.getJsonObject("Service");
            int units = service.getJsonObject("Weights").getInteger(checks.contains("warning") ? "Warning" : "Passing");
            int port = asked.port().isEmpty()
                    ? service.getInteger("Port")
                    : objects(service.getJsonArray("Ports"))
                            .filter(named -> named.getString("Name").equals(asked.port()))
                            .mapToInt(named -> named.getInteger("Port"))
                            .sum();
            if (port != 0 && !checks.contains("critical")) {
                found.add(new Seen(
                        service.getString("Service"),
                        service.getString("ID"),
                        service.getString("Address"),
                        port,
                        Math.max(1, units)));
            }
        });
        return found;
    }

    private static List<Seen> eureka(Host host, String path, Asked asked) {
        return EurekaInstances.in(host.callers.send(
                        Who.LOCAL, host.port, "GET /eureka/apps" + path, "Accept", "application/json"))
                .filter(one -> Labels.of(one.getString("app")).equals(Labels.of(asked.name()))
                        && one.getString("status").equals("UP"))
                .map(one -> new Seen(
                        one.getString("vipAddress"),
                        "",
                        one.getString("ipAddr"),
                        one.getJsonObject("port").getInteger("$"),
                        0))
                .toList();
    }

    private static List<Seen> template(Host host, String name) throws IOException {
        Path file = Files.writeString(host.directory.resolve("list.ftl"), """
                <#list service("%s") as i>
                ${i.name} ${i.registeredId} ${i.hostport} ${i.weight}
                </#list>
                """.formatted(name));
        Path rendered = host.directory.resolve("list.txt");
        // Without a quorum, --once replaces no file.
        Files.deleteIfExists(rendered);
        host.command("template", file.toString(), "--once", "--to=" + rendered);
        return Files.readAllLines(rendered).stream()
                .map(line -> line.split(" ", -1))
                .map(words -> Seen.at(words[0], words[1], words[2], Integer.parseInt(words[3])))
                .toList();
    }

    /** Reads the table by the positions of its headings. */
    private static List<Seen> command(Host host, Asked asked) {
        // A filter finds no copies in the local list of services. Shares need no name, and are also read without a
        // store.
        String shown = asked.shares()
                ? asked.name()
                : host.command("services", "--site=" + host.linkedSite, "--filter=service == \"" + asked.name() + "\"")
                        .lines()
                        .toList()
                        .get(1)
                        .split(" ", -1)[0];
        List<String> lines = host.command("instances", asked.target()).lines().toList();
        List<Seen> found = new ArrayList<>();
        for (String line : lines) {
            UnaryOperator<String> cell = heading -> {
                int at = lines.get(0).indexOf(heading);
                return at < 0 || at >= line.length() ? "-" : line.substring(at).split("[ %]", 2)[0];
            };
            String label = line.split(" ", 2)[0];
            boolean isRow = line.contains("  ") && !label.endsWith(":");
            if (isRow
                    && Planned.getsTraffic(cell.apply("STATUS"))
                    && lines.stream().noneMatch(note -> note.startsWith(label + ": no traffic"))) {
                String id = cell.apply("REGISTERED");
                found.add(Seen.at(
                        shown,
                        id.equals("-") ? label : id,
                        cell.apply("ADDRESS"),
                        asked.shares()
                                ? (int) (100 * Double.parseDouble(cell.apply("SHARE")))
                                : Integer.parseInt(cell.apply("WEIGHT"))));
            }
        }
        return found;
    }

    private static List<Seen> library(Host host, String name) {
        return host.follow(
                "library " + name,
                listener -> host.library.subscribe(
                        name,
                        list -> listener.accept(list.stream()
                                .map(one -> new Seen(
                                        one.service(), one.registeredId(), one.address(), one.port(), one.weight()))
                                .toList())));
    }

    private static List<Seen> endpointKeys(Host host, String name) {
        String range = "{" + Callers.range("rollcall/endpoints/" + Labels.of(name) + "/") + "}";
        return objects(host.callers
                        .etcd(Who.LOCAL, host.port, "kv/range", range)
                        .getJsonArray("kvs"))
                .map(pair -> new JsonObject(new String(Base64.getDecoder().decode(pair.getString("value")), UTF_8)))
                .map(value -> Seen.at(
                        "",
                        "",
                        value.getString("Addr"),
                        value.getJsonObject("Metadata").getInteger("weight")))
                .toList();
    }
}
