package dev.rollcall.agent.adapters.http.instances;

import dev.rollcall.agent.adapters.http.discovery.RequestBody;
import dev.rollcall.agent.discovery.definition.ServiceConfig;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The definition of an external instance in {@code /v1/external}. It is the body of any registration, with an address and without
 * a lease. What {@link #encode} returns can be written back.
 */
final class ExternalBody {
    static final List<String> FIELDS = List.of(
            "service",
            "name",
            "id",
            "registeredId",
            "node",
            "address",
            "wanAddress",
            "wan-address",
            "port",
            "ports",
            "zone",
            "tags",
            "meta",
            "weight",
            "warmUp",
            "warm-up",
            "checks");

    private static final List<String> TARGETS = List.of("target", "http", "tcp", "grpc");

    private static final String HIDDEN = "hidden";

    private ExternalBody() {}

    /** @param owner whether the caller may write the service. Others get no targets of checks, as for any instance */
    static JsonObject encode(ExternalService one, boolean owner) {
        ServiceDefinition given = one.definition();
        ServiceAttributes attributes = given.attributes();
        JsonObject json = JsonObject.of("service", one.service(), "id", one.id())
                .put("name", attributes.name())
                .put("registeredId", attributes.id())
                .put("address", given.address())
                .put("wanAddress", attributes.wanAddress())
                .put("port", given.port())
                .put("node", one.node())
                .put("zone", given.zone())
                .put("weight", given.weight())
                .put(
                        "warmUp",
                        attributes.warmUp().isSet() ? text(attributes.warmUp().time()) : "")
                .put("tags", given.tags())
                .put("meta", given.meta());
        if (!attributes.ports().isEmpty()) {
            json.put("ports", attributes.ports());
        }
        json.getMap().values().removeIf(""::equals);
        return json.put(
                "checks",
                given.checks().stream()
                        .map(check -> owner ? encode(check) : JsonObject.of("id", check.id(), HIDDEN, true))
                        .toList());
    }

    /** A setting that only Consul's API has gets a field too. {@link #parse} refuses it, so that an edit cannot lose it. */
    private static JsonObject encode(CheckDefinition check) {
        Duration deregisterAfter = check.deregisterAfter();
        JsonObject json = JsonObject.of("id", check.id(), "name", check.name(), "notes", check.notes())
                .put("tag", check.tag())
                .mergeIn(encode(check.action()))
                .put("interval", text(check.interval()))
                .put("timeout", text(check.timeout()))
                .put("rise", check.rise())
                .put("initialStatus", check.initialStatus().text())
                .put("deregisterAfter", deregisterAfter == null ? "" : text(deregisterAfter));
        // With this field, a refused connection counts as one failure.
        if (!check.refusedIsCritical() || check.fall() != CheckDefinition.DEFAULT_FALL) {
            json.put("fall", check.fall());
        }
        if (check.warnAfter() > 0) {
            json.put("warnAfter", check.warnAfter());
        }
        json.getMap().values().removeIf(""::equals);
        return json;
    }

    private static JsonObject encode(CheckAction action) {
        CheckTls tls = action.tls();
        JsonObject json = new JsonObject();
        if (action instanceof CheckAction.Http http) {
            json.put("target", http.url())
                    .put("method", http.method())
                    .put("headers", http.headers())
                    .put("body", http.body())
                    .put("status", http.passing().toString())
                    .put("followRedirects", http.followRedirects());
        } else if (action instanceof CheckAction.Tcp) {
            json.put("target", (tls == null ? "tcp://" : "tls://") + action.target());
        } else if (action instanceof CheckAction.Grpc) {
            json.put("target", (tls == null ? "grpc://" : "grpcs://") + action.target());
        } else {
            json.put("fixed", true);
        }
        return tls == null
                ? json
                : json.put("tlsVerify", tls.verify()).put("tlsServerName", Objects.toString(tls.serverName(), ""));
    }

    private static String text(Duration time) {
        return time.toMillisPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }

    /** Whether a body is what {@link #encode} returns for a definition, with or without its node. */
    static boolean describes(RequestBody body, ExternalService stored) {
        JsonObject given = JsonObject.of("node", stored.node()).mergeIn(body.source());
        return given.equals(new JsonObject(encode(stored, true).encode()));
    }

    static ServiceDefinition parse(RequestBody body) {
        JsonObject service = body.source().copy();
        service.getMap().remove("port", 0);
        List.of("node", "registeredId").forEach(service::remove);
        if (body.has("node") && !body.text("node").equals(ExternalService.DEFAULT_NODE)) {
            throw RequestBody.invalid("only Consul's API changes an instance on a node: use PUT /v1/catalog/register");
        }
        if (body.has("registeredId")) {
            if (body.has("id") && !Labels.of(body.text("registeredId")).equals(body.text("id"))) {
                throw RequestBody.invalid("id is not the label of registeredId: remove one of them");
            }
            service.put("id", body.text("registeredId"));
        }
        boolean named = (body.has("service") || body.has("name")) && body.has("address");
        if (!named || (service.getValue("port") == null && body.object("ports").isEmpty())) {
            throw RequestBody.invalid("service, address and a port from 1 to 65535 are required");
        }
        service.put("tags", body.texts("tags").stream().distinct().toList());
        if (body.has("checks")) {
            service.put("checks", body.objects("checks", check -> completed(check, body.text("address"))));
        }
        return ServiceConfig.ofJson(service);
    }

    /** Gives the target of a check the address as its default host. This route also takes days, and any URL as {@code http}. */
    private static JsonObject completed(JsonObject given, String address) {
        RequestBody check = new RequestBody(given, List.copyOf(given.fieldNames()));
        if (check.has(HIDDEN)) {
            throw RequestBody.invalid(
                    "the check was read without its target: read it as a user who may write the service");
        }
        List<String> keys = TARGETS.stream().filter(check::has).toList();
        if (keys.size() > 1) {
            throw RequestBody.invalid("a check has either " + String.join(" or ", keys));
        }
        String key = keys.isEmpty() ? "target" : keys.get(0);
        boolean isUrl = key.equals("target") || key.equals("http");
        if (isUrl && !check.text(key).contains("://")) {
            throw RequestBody.invalid(
                    "the check of an external service is a URL with http, https, tcp, tls, grpc or grpcs;"
                            + " commands and TTLs are refused, because any voter may run the check");
        }
        JsonObject complete = given.copy()
                .putNull(key)
                .put(isUrl ? "target" : key, ExternalService.targetAt(address, check.text(key)));
        Stream.of("interval", "timeout")
                .filter(check::has)
                .forEach(time ->
                        complete.put(time, check.duration(time, Duration.ZERO).toMillis() + "ms"));
        return complete;
    }
}
