package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Advances the {@link WarmUp} of imported instances. Their records have the step, so another importer continues with it. The time of
 * a step begins when this importer sees it in the store. Confined to its loop.
 */
final class ImportedWarmUps {
    private final EventLoop loop;
    private final Consumer<String> onDue;
    /** The services with an instance that warms up. */
    private final Map<String, Running> services = new HashMap<>();

    /** @param steps by the id of the instance */
    private record Running(Map<String, Step> steps, long timer) {}

    private record Step(int number, long endMs) {}

    /** @param onDue gets a service in which the time of a step has ended */
    ImportedWarmUps(EventLoop loop, Consumer<String> onDue) {
        this.loop = loop;
        this.onDue = onDue;
    }

    /**
     * Returns the instances of a service, each at the step that is due.
     *
     * @param records returns the stored instance with an id; null for none
     */
    List<ServiceInstance> apply(
            String service, Collection<ServiceInstance> wanted, Function<String, @Nullable ServiceInstance> records) {
        Running earlier = services.remove(service);
        if (earlier != null) {
            loop.cancel(earlier.timer());
        }
        long nowMs = loop.monotonicMs();
        Map<String, Step> steps = new HashMap<>();
        List<ServiceInstance> result = new ArrayList<>(wanted.size());
        for (ServiceInstance instance : wanted) {
            ServiceInstance stored = records.apply(instance.id());
            int step = instance.isEndpoint()
                    ? WarmUp.stepAfter(stored, instance.port(), instance.address())
                    : WarmUp.FIRST;
            if (WarmUp.of(instance).isSet() && instance.isEndpoint() && stored != null && WarmUp.reduces(stored)) {
                Step known = earlier == null ? null : earlier.steps().get(instance.id());
                Step current = known != null && known.number() == step
                        ? known
                        : new Step(step, nowMs + WarmUp.of(instance).stepMs());
                steps.put(instance.id(), current);
                step = current.endMs() <= nowMs ? Math.min(step + 1, WarmUp.DONE) : step;
            }
            result.add(WarmUp.atStep(instance, step));
        }
        if (!steps.isEmpty()) {
            // A step that has ended needs no timer: its write, or the retry of it, leads here again.
            var nextMs = steps.values().stream()
                    .mapToLong(Step::endMs)
                    .filter(endMs -> endMs > nowMs)
                    .min();
            long timer = nextMs.isEmpty() ? -1 : loop.after(nextMs.getAsLong() - nowMs, () -> onDue.accept(service));
            services.put(service, new Running(steps, timer));
        }
        return result;
    }

    /** Forgets the times, because another importer may write from now on. */
    void clear() {
        services.values().forEach(running -> loop.cancel(running.timer()));
        services.clear();
    }
}
