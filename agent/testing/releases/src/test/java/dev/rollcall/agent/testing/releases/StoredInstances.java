package dev.rollcall.agent.testing.releases;

import static dev.rollcall.agent.testing.releases.StoredData.put;
import static dev.rollcall.agent.testing.releases.StoredData.send;
import static dev.rollcall.agent.testing.releases.StoredRouting.awaitEndpoints;

import dev.rollcall.agent.testing.it.AgentProcess;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** Warm-ups, a protected instance and instances of Eureka's clients in the recorded data since 0.5.0, and their effects. */
final class StoredInstances {
    /** Its entry in {@code services.json} has the step of its warm-up. */
    static final String WARMED_UP = "warm/done";

    private static final String RULE_PAGE = "/v1/services/kept/protect";

    static final List<String> PAGES = List.of(RULE_PAGE, "/v1/services/cart?all=true", "/eureka/apps/CART");

    private StoredInstances() {}

    /** Whether a recording with these expectations has them. */
    static boolean isIn(JsonObject expected) {
        return expected.getJsonObject("pages").containsKey(RULE_PAGE);
    }

    static void write(AgentProcess voter) throws Exception {
        // The first step of an hour outlasts a test. A warm-up that has ended does not begin again with a longer time.
        String own = "{\"address\":\"127.0.0.1\",\"port\":1,\"ttl\":\"1h\",\"checks\":[],\"warm-up\":\"%s\"}";
        put(voter, "/v1/services/warm/instances/done", own.formatted("1s"));
        awaitEndpoints(voter, "warm", "1=100");
        put(voter, "/v1/services/warm/instances/done", own.formatted("1h"));
        send(voter.clientPort(), """
                POST /v1/external {"service":"warm","id":"new","address":"127.0.0.1","port":2,"weight":200,"warm-up":"1h"}""");

        // The rule keeps an instance only while its port is open, and each test listens on this one.
        put(voter, "/v1/services/kept/instances/k", """
                {"address":"127.0.0.1","port":%d,"ttl":"1h","checks":[{"id":"kept","ttl":"87600h"}]}""".formatted(OtherSite.PORT));
        put(voter, "/v1/services/kept/instances/k/checks/kept", "");
        awaitEndpoints(voter, "kept", OtherSite.PORT + "=100");
        put(voter, "/v1/services/kept/instances/k/checks/kept", "{\"status\":\"critical\"}");
        awaitEndpoints(voter, "kept", "");
        put(voter, RULE_PAGE, "{\"below\":50}");

        registerWithEureka(voter, 21, "UP");
        registerWithEureka(voter, 22, "DOWN");
        registerWithEureka(voter, 23, "UP");
        put(voter, "/eureka/apps/CART/h:cart:21/metadata?added=later", "");
        put(voter, "/eureka/apps/CART/h:cart:23/status?value=OUT_OF_SERVICE", "");
    }

    private static void registerWithEureka(AgentProcess voter, int port, String status) throws Exception {
        send(voter.clientPort(), "POST /eureka/apps/CART " + """
                {"instance":{"instanceId":"h:cart:%d","hostName":"h","app":"CART","ipAddr":"127.0.0.1","vipAddress":"cart",
                 "status":"%s","port":{"$":%d,"@enabled":"true"},"securePort":{"$":43,"@enabled":"true"},
                 "homePageUrl":"http://h/","dataCenterInfo":{"name":"MyOwn"},"leaseInfo":{"durationInSecs":86400},
                 "metadata":{"zone":"eu-1","weight":"30"},"lastDirtyTimestamp":"1700000000000"}}""".formatted(port, status, port));
    }

    static void assertEffects(AgentProcess voter) {
        awaitEndpoints(voter, "warm", "1=100 2=20");
        awaitEndpoints(voter, "kept", OtherSite.PORT + "=100");
        awaitEndpoints(voter, "cart", "21=30");
        awaitEndpoints(voter, "cart:https", "43=30");
    }
}
