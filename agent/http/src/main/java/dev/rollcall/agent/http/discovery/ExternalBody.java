package dev.rollcall.agent.http.discovery;

import dev.rollcall.agent.discovery.definition.ServiceConfig;
import dev.rollcall.registry.local.ExternalService;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Reads the body of {@code POST /v1/external}, which is that of any registration, with an address and without a lease. */
final class ExternalBody {
    static final List<String> FIELDS = List.of(
            "service",
            "name",
            "id",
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

    private ExternalBody() {}

    static ServiceDefinition parse(RequestBody body, Consumer<String> warnings) {
        JsonObject service = body.source().copy();
        service.getMap().remove("port", 0);
        boolean named = (body.has("service") || body.has("name")) && body.has("address");
        if (!named || (service.getValue("port") == null && body.object("ports").isEmpty())) {
            throw RequestBody.invalid("service, address and a port from 1 to 65535 are required");
        }
        service.put("tags", body.texts("tags").stream().distinct().toList());
        service.put("checks", body.objects("checks", check -> completed(check, body.text("address"))));
        return ServiceConfig.ofJson(service, warnings).toBuilder()
                .withoutPortCheck()
                .build();
    }

    /** Gives the target of a check the address as its default host. This route also takes days, and any URL as {@code http}. */
    private static JsonObject completed(JsonObject given, String address) {
        RequestBody check = new RequestBody(given, List.copyOf(given.fieldNames()));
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
