package dev.rollcall.agent;

import dev.rollcall.agent.api.http.request.VoterClient;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.records.Freshness;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns after the start if the voters of a cluster without a name have another datacenter than this agent was given. */
record DatacenterWarning(
        Vertx vertx, AgentConfig config, AgentRole role, EndpointTable table, Supplier<Future<JsonArray>> members) {
    private static final Logger log = LoggerFactory.getLogger(DatacenterWarning.class);
    private static final long WAIT_MS = 3_000;
    /** Voters may still be starting. At the last attempt, those that respond decide. */
    private static final int ATTEMPTS = 4;

    /** A client agent that agrees with its own voter asks no other. */
    void check(int attempt) {
        if (!table.directory().name().isEmpty()) {
            return;
        }
        if (table.freshness().isAtBest(Freshness.STALE)) {
            vertx.setTimer(WAIT_MS, id -> check(attempt));
            return;
        }
        String given = config.discovery().datacenter();
        Map<String, String> voters = new ConcurrentHashMap<>();
        ask(role.upstream(), voters)
                .transform(first -> voters.containsValue(given) ? Future.succeededFuture() : askAll(voters))
                .onComplete(asked -> {
                    String site = SiteDirectory.prevailing(voters.values());
                    if (asked.failed() && attempt < ATTEMPTS) {
                        vertx.setTimer(WAIT_MS * attempt, id -> check(attempt + 1));
                    } else if (!site.isEmpty() && !site.equals(given)) {
                        String advice = "its services get the traffic of that site, so correct --join or --datacenter";
                        log.warn("this agent has --datacenter {}, but the voters have {}: {}", given, site, advice);
                    }
                });
    }

    private Future<Void> askAll(Map<String, String> voters) {
        return members.get().compose(rows -> {
            List<Future<Void>> asked = rows.stream()
                    .flatMap(row -> new JsonReader((JsonObject) row).texts("clientUrls").stream())
                    .map(url -> ask(url, voters))
                    .toList();
            // A member that has just started has not published its URLs yet.
            return Future.join(asked)
                    .expecting(all -> voters.size() >= rows.size())
                    .mapEmpty();
        });
    }

    /** Earlier releases have this route too, and it needs no user. */
    private Future<Void> ask(@Nullable String url, Map<String, String> voters) {
        VoterClient client = new VoterClient(vertx, () -> url, config.tls().members(), 0, () -> null);
        return client.get("/v1/agent/self", WAIT_MS).map(body -> {
            JsonReader self = new JsonReader(body.toJsonObject()).child("Config");
            if (self.flag("Server")) {
                voters.put(self.text("NodeName"), self.text("Datacenter"));
            }
            return null;
        });
    }
}
