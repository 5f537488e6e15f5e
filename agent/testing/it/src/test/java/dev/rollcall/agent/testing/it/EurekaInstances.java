package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.Locale;
import java.util.stream.Stream;

/** Requests and responses of Eureka's API. */
public final class EurekaInstances {

    private EurekaInstances() {}

    public static JsonObject of(String name, String id, String address, int port, int leaseSeconds) {
        return new JsonObject()
                .put("app", name.toUpperCase(Locale.ROOT))
                .put("vipAddress", name)
                .put("instanceId", id)
                .put("hostName", "host")
                .put("ipAddr", address)
                .put("port", JsonObject.of("$", port, "@enabled", "true"))
                .put("dataCenterInfo", JsonObject.of("name", "MyOwn"))
                .put("leaseInfo", JsonObject.of("renewalIntervalInSecs", 1, "durationInSecs", leaseSeconds))
                .put("lastDirtyTimestamp", "1000");
    }

    /** Returns a request for {@link Callers#send}. */
    public static String register(JsonObject instance) {
        return "POST /eureka/apps/" + instance.getString("app") + " " + JsonObject.of("instance", instance);
    }

    /** Returns the instances of a list or of an application in JSON. */
    public static Stream<JsonObject> in(HttpResponse<String> response) {
        if (response.statusCode() == 404) {
            return Stream.empty();
        }
        assertEquals(200, response.statusCode(), response::body);
        JsonObject body = new JsonObject(response.body());
        JsonArray applications = body.containsKey("applications")
                ? body.getJsonObject("applications").getJsonArray("application")
                : JsonArray.of(body.getJsonObject("application"));
        return applications.stream()
                .flatMap(application -> ((JsonObject) application).getJsonArray("instance").stream())
                .map(JsonObject.class::cast);
    }
}
