package dev.rollcall.agent.process.agreement;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rollcall.agent.process.Callers;
import dev.rollcall.agent.process.Callers.Who;
import dev.rollcall.net.text.Labels;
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
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The ways to find the endpoints of a service, each with what its protocol can express. A new one needs one row. */
@SuppressWarnings("ImmutableEnumChecker") // the functions have no state
enum Reader {
    LOOKUP("http", all -> all, (host, name) -> endpoints(host.get("/v1/services/" + name))),
    RECORDS("http", all -> all, (host, name) -> records(host.get("/v1/services/" + name + "?all=true"))),
    FILTER("http", all -> all, (host, name) -> records(host.get("/v1/instances" + filter(name)))),
    SEARCH("http", all -> all, (host, name) -> records(host.get("/v1/instances?search=" + name))),
    STREAM("http", all -> all, Reader::stream),
    HISTORY("http", Seen::withoutWeight, Reader::history),
    PROMETHEUS("http", Seen::withoutWeight, Reader::prometheus),
    RESOLVE("http", Seen::withoutNames, DnsLookups::overJson),
    DNS("dns", Seen::withoutNames, DnsLookups::overUdp),
    XDS("xds", all -> all.withoutNames().resolved(), XdsSubscriber::endpoints),
    CONSUL("consul", Seen::inUnitsOf100, Reader::consul),
    TEMPLATE("cli", all -> all, Reader::template),
    COMMAND("cli", all -> all, Reader::command),
    LIBRARY("resolver", all -> all, Reader::library),
    /** Takes only the label. */
    ENDPOINT_KEYS("api", Seen::withoutNames, Reader::endpointKeys);

    interface Action {
        List<Seen> find(Host host, String name) throws Exception;
    }

    final String module;
    final UnaryOperator<Seen> expressible;
    final Action action;

    Reader(String module, UnaryOperator<Seen> expressible, Action action) {
        this.module = module;
        this.expressible = expressible;
        this.action = action;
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

    private static List<Seen> records(JsonObject body) {
        return objects(body.getJsonArray("instances"))
                .filter(record -> Planned.getsTraffic(record.getString("status")))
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

    private static List<Seen> prometheus(Host host, String name) {
        List<Seen> found = new ArrayList<>();
        objects(new JsonArray(host.send("GET /v1/prometheus/targets" + filter(name))))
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
    private static List<Seen> consul(Host host, String name) {
        List<Seen> found = new ArrayList<>();
        objects(new JsonArray(host.send("GET /v1/health/service/" + name))).forEach(entry -> {
            List<String> checks = objects(entry.getJsonArray("Checks"))
                    .map(check -> check.getString("Status"))
                    .toList();
            JsonObject service = entry.getJsonObject("Service");
            int units = service.getJsonObject("Weights").getInteger(checks.contains("warning") ? "Warning" : "Passing");
            if (!checks.contains("critical")) {
                found.add(new Seen(
                        service.getString("Service"),
                        service.getString("ID"),
                        service.getString("Address"),
                        service.getInteger("Port"),
                        Math.max(1, units)));
            }
        });
        return found;
    }

    private static List<Seen> template(Host host, String name) throws IOException {
        Path file = Files.writeString(host.directory.resolve("list.ftl"), """
                <#list service("%s") as i>
                ${i.name} ${i.registeredId} ${i.hostport} ${i.weight}
                </#list>
                """.formatted(name));
        return host.command("template", file.toString(), "--once")
                .lines()
                .map(line -> line.split(" ", -1))
                .map(words -> Seen.at(words[0], words[1], words[2], Integer.parseInt(words[3])))
                .toList();
    }

    /** Reads the table, which begins with id, address, status, zone and weight, and ends with the registered id. */
    private static List<Seen> command(Host host, String name) {
        String shown = host.command("services", "--filter=service == \"" + name + "\"")
                .lines()
                .toList()
                .get(1)
                .split(" ", -1)[0];
        return Pattern.compile("(?m)^(\\S+) +(\\S+:\\d+) +(?:passing|warning)[ -]+(\\d+)[ -]*(?:yes)?[ -]*(\\S*) *$")
                .matcher(host.command("instances", name))
                .results()
                .map(row -> Seen.at(
                        shown, row.group(row.group(4).isEmpty() ? 1 : 4), row.group(2), Integer.parseInt(row.group(3))))
                .toList();
    }

    private static List<Seen> library(Host host, String name) {
        return host.follow(
                "library " + name,
                listener -> host.library.subscribe(
                        name,
                        list -> listener.accept(list.stream()
                                .map(one -> new Seen(
                                        one.name(), one.registeredId(), one.address(), one.port(), one.weight()))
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
