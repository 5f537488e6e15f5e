package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the health checks that rules give adopted instances. Confined to its loop. */
final class AdoptedChecks {
    /** One agent runs them all, beside those of external services. */
    static final int MAX = 1_000;

    private static final String UNCHECKED = "not checked: at most " + MAX + " adopted instances get a check";

    private final EventLoop loop;
    private final Probes probes;
    private final Consumer<String> onStatus;
    private final Map<String, Map<String, Running>> services = new HashMap<>();
    private int count;

    private record Running(String url, HealthChecks checks) {}

    /** @param onStatus gets a service in which a result has changed */
    AdoptedChecks(EventLoop loop, Probes probes, Consumer<String> onStatus) {
        this.loop = loop;
        this.probes = probes;
        this.onStatus = onStatus;
    }

    /** Returns an instance with the status of its check, which starts if need be. It continues with the status of a stored record. */
    ServiceInstance apply(KeyRule rule, ServiceInstance instance, @Nullable ServiceInstance stored) {
        Running running = services.getOrDefault(instance.service(), Map.of()).get(instance.id());
        if (running == null && count >= MAX) {
            return instance.withDetails(instance.details().withReason(UNCHECKED));
        }
        if (running == null || !running.url().equals(rule.check())) {
            HealthChecks checks = running != null
                    ? running.checks()
                    : new HealthChecks(loop, probes, () -> onStatus.accept(instance.service()));
            CheckDefinition check = rule.checkOf(instance);
            checks.define(instance.service() + "/" + instance.id(), List.of(check));
            if (running == null) {
                count++;
                checks.start();
                if (stored != null) {
                    List<CheckSummary> earlier = stored.details().checks();
                    checks.takeOver(
                            earlier.isEmpty()
                                    ? List.of(new CheckSummary(check.id(), "", "", Status.PASSING))
                                    : earlier);
                }
            }
            running = new Running(rule.check(), checks);
            services.computeIfAbsent(instance.service(), first -> new HashMap<>())
                    .put(instance.id(), running);
        }
        HealthChecks checks = running.checks();
        return instance.withStatus(checks.status())
                .withDetails(instance.details()
                        .withChecks(checks.summariesWithoutTargets())
                        .withReason(checks.reasonWithoutOutput()));
    }

    /** Ends the checks of the other instances of a service. */
    void retain(String service, Set<String> ids) {
        Map<String, Running> running = services.get(service);
        if (running == null) {
            return;
        }
        for (String id : List.copyOf(running.keySet())) {
            if (!ids.contains(id)) {
                Objects.requireNonNull(running.remove(id)).checks().stop();
                count--;
            }
        }
        services.remove(service, Map.of());
    }

    List<CheckView> views(ServiceInstance instance) {
        Running running = services.getOrDefault(instance.service(), Map.of()).get(instance.id());
        return running == null ? List.of() : running.checks().views();
    }

    void clear() {
        List.copyOf(services.keySet()).forEach(service -> retain(service, Set.of()));
    }
}
