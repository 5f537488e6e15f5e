package dev.rollcall.agent.adapters.consul.http.query;

import dev.rollcall.registry.core.table.ServiceView;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Keeps a result for each service until that service changes, so that a list of all services costs little more after a change than
 * the changed ones. It keeps no instances. Thread-safe.
 */
public final class PerService<T> {
    private Map<String, Result<T>> results = Map.of();

    private record Result<T>(WeakReference<ServiceView> view, T value) {}

    /** Returns the results in the order of the services, and forgets those of all others. */
    public synchronized List<T> of(List<ServiceView> services, Function<ServiceView, T> compute) {
        Map<String, Result<T>> current = new HashMap<>();
        List<T> values = new ArrayList<>(services.size());
        for (ServiceView view : services) {
            Result<T> known = results.get(view.name());
            Result<T> result = known != null && known.view.refersTo(view)
                    ? known
                    : new Result<>(new WeakReference<>(view), compute.apply(view));
            current.put(view.name(), result);
            values.add(result.value);
        }
        results = current;
        return values;
    }
}
