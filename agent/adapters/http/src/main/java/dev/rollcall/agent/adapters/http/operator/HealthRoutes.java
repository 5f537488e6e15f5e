package dev.rollcall.agent.adapters.http.operator;

import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Gauge;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Routes {@code /health}, {@code /livez} and {@code /readyz}, compatible with etcd. The health of an agent without a
 * store is that of its connection to a member. Its liveness does not depend on that, because a restart would not repair
 * the connection. Only a restart gives a network back to a container that has lost it.
 */
final class HealthRoutes {
    private static final List<String> LISTED = List.of("listed");

    /**
     * One check of a probe.
     *
     * @param run succeeds, or fails with the reason
     */
    private record Check(String name, Supplier<Future<Void>> run) {}

    private record Result(String line, boolean passed) {}

    private final BackendHealth source;
    private final Metrics metrics;
    private final Counter successes;
    private final Counter failures;
    private final Check serializableRead;

    HealthRoutes(BackendHealth source, Metrics metrics) {
        this.source = source;
        this.metrics = metrics;
        this.serializableRead = new Check("serializable_read", () -> source.read(false));
        this.successes = metrics.counter("etcd_server_health_success", "Requests to /health with a healthy result.");
        this.failures = metrics.counter("etcd_server_health_failures", "Requests to /health with an unhealthy result.");
    }

    void mountOn(Router router) {
        router.route("/health").handler(AllowedMethods.only("GET", this::health));
        mountProbe(router, "livez", this::livez);
        mountProbe(router, "readyz", this::readyz);
    }

    /** The check "network" is listed only while it fails, so that a passing probe has the lines of etcd. */
    private List<Check> livez() {
        List<Check> checks = new ArrayList<>(source.holdsStore() ? List.of(serializableRead) : List.of());
        String lost = source.networkProblem().get();
        if (lost != null) {
            checks.add(new Check("network", () -> Future.failedFuture(lost)));
        }
        return checks;
    }

    private List<Check> readyz() {
        Check linearizable = new Check("linearizable_read", source::ready);
        if (source.holdsStore()) {
            Check intact = new Check("data_corruption", this::notCorrupt);
            return List.of(intact, serializableRead, linearizable, new Check("non_learner", this::notLearner));
        }
        Supplier<Future<Void>> vote = source.role().voteCheck();
        return vote == null ? List.of(linearizable) : List.of(linearizable, new Check("vote", vote));
    }

    private Future<Void> notCorrupt() {
        return source.alarms().compose(raised -> failIf(raised.contains("CORRUPT"), "alarm activated: CORRUPT"));
    }

    private Future<Void> notLearner() {
        return source.status().compose(status -> failIf(status.getIsLearner(), "not supported for learner"));
    }

    private static Future<Void> failIf(boolean failed, String reason) {
        return failed ? Future.failedFuture(reason) : Future.succeededFuture();
    }

    private void health(RoutingContext context) {
        String starting = source.starting().get();
        if (starting != null) {
            sendHealth(context, "STARTING:" + starting);
            return;
        }
        Set<String> excluded = Set.copyOf(context.queryParam("exclude"));
        // As in etcd, any other spelling means false.
        boolean serializable = context.queryParam("serializable").contains("true");
        Future<Void> healthy = source.holdsStore()
                ? noAlarm(excluded)
                        .compose(ignored -> serializable ? Future.<Void>succeededFuture() : hasLeader())
                        .compose(ignored -> readable(!serializable))
                : readable(true);
        healthy.onComplete(result -> sendHealth(context, result.succeeded() ? "" : reason(result.cause())));
    }

    /** @param reason empty if healthy */
    private void sendHealth(RoutingContext context, String reason) {
        boolean healthy = reason.isEmpty();
        (healthy ? successes : failures).increment();
        JsonObject response = JsonObject.of("health", Boolean.toString(healthy), "reason", reason);
        context.response()
                .setStatusCode(healthy ? 200 : 503)
                .putHeader("Content-Type", "application/json")
                .end(response.encode());
    }

    private Future<Void> noAlarm(Set<String> excluded) {
        return source.alarms()
                .compose(raised -> raised.stream()
                        .filter(alarm -> !excluded.contains(alarm))
                        .findFirst()
                        .map(alarm -> Future.<Void>failedFuture("ALARM " + alarm))
                        .orElseGet(Future::succeededFuture));
    }

    private Future<Void> hasLeader() {
        return source.status().compose(status -> failIf(status.getLeader() == 0, "RAFT NO LEADER"));
    }

    private Future<Void> readable(boolean linearizable) {
        return source.read(linearizable).recover(failure -> Future.failedFuture("RANGE ERROR:" + reason(failure)));
    }

    /** @param checks supplies those of the current role */
    private void mountProbe(Router router, String type, Supplier<List<Check>> checks) {
        router.route("/" + type).handler(AllowedMethods.only("GET", context -> {
            List<Check> wanted = new ArrayList<>(checks.get());
            wanted.removeIf(check -> context.queryParam("exclude").contains(check.name()));
            probe(context, type, wanted);
        }));
        checks.get().forEach(check -> lastResult(type, check));
        router.route("/" + type + "/:check")
                .handler(request -> checks.get().stream()
                        .filter(check -> check.name().equals(request.pathParam("check")))
                        .findFirst()
                        .ifPresentOrElse(
                                check -> AllowedMethods.only("GET", context -> probe(context, type, List.of(check)))
                                        .handle(request),
                                request::next));
    }

    private void probe(RoutingContext context, String type, List<Check> checks) {
        if (context.queryParams().names().stream().anyMatch(name -> Spelling.variantOf(name, LISTED) != null)) {
            // The agent has responded to the valid form. A probe without its condition would pass too early.
            Problem.send(context, 400, "write this probe as /livez?listed=30s, without other parameters");
            return;
        }
        String starting = source.starting().get();
        if (starting != null) {
            // A recovering member is alive; a restart would only repeat the recovery.
            boolean alive = type.equals("livez");
            sendProbe(context, alive, (alive ? "[+]recovery in progress: " : "[-]recovery failed: ") + starting + "\n");
            return;
        }
        List<Future<Result>> results =
                checks.stream().map(check -> run(type, check)).toList();
        Future.all(results).onComplete(all -> {
            StringBuilder lines = new StringBuilder();
            boolean passed = true;
            for (Future<Result> result : results) {
                lines.append(result.result().line()).append('\n');
                passed &= result.result().passed();
            }
            String incomingSnapshot = source.role().arriving();
            if (incomingSnapshot != null) {
                // Informational only: the checks already cover what a member that is behind cannot do.
                lines.append("[i]snapshot: ").append(incomingSnapshot).append('\n');
            }
            String checkProblem = source.checkProblem().get();
            if (checkProblem != null) {
                // Informational only: the agent still serves its clients.
                lines.append("[i]health checks: ").append(checkProblem).append('\n');
            }
            sendProbe(context, passed, lines.toString());
        });
    }

    private static void sendProbe(RoutingContext context, boolean passed, String lines) {
        // A failed probe always includes details, a successful one only on request.
        String body = passed ? (context.queryParams().contains("verbose") ? lines : "") + "ok\n" : lines;
        context.response()
                .setStatusCode(passed ? 200 : 503)
                .putHeader("Content-Type", "text/plain; charset=utf-8")
                .putHeader("X-Content-Type-Options", "nosniff")
                .end(body);
    }

    private Future<Result> run(String type, Check check) {
        return check.run().get().transform((done, failure) -> {
            boolean passed = failure == null;
            lastResult(type, check).set(passed ? 1 : 0);
            String[] labels = {"type", type, "name", check.name(), "status", passed ? "success" : "error"};
            metrics.counter("etcd_server_healthchecks_total", "Runs of each check by result.", labels)
                    .increment();
            String line = passed ? "[+]" + check.name() + " ok" : "[-]" + check.name() + " failed: " + reason(failure);
            return Future.succeededFuture(new Result(line, passed));
        });
    }

    private Gauge lastResult(String type, Check check) {
        String help = "Last result of each check: 1 passed, 0 failed or never run.";
        return metrics.gauge("etcd_server_healthcheck", help, "type", type, "name", check.name());
    }

    private static String reason(Throwable failure) {
        String message = failure.getMessage();
        return (message == null ? failure.getClass().getSimpleName() : message).replaceAll("\\s+", " ");
    }
}
