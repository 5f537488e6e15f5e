package dev.rollcall.agent.discovery.access;

import io.vertx.core.Future;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What one caller may do with services. A service has the permissions of its keys, {@code rollcall/instances/NAME/}. Thread-safe. */
interface Rights {

    /** A kind of permission. */
    enum Action {
        READ,
        WRITE
    }

    /** Returns the name of the user; empty if there is none, or if etcd does not tell it. */
    String user();

    /** Returns a test of these services. Only etcd has to be asked, so that the future is usually complete. */
    Future<Predicate<String>> select(Action action, Collection<String> services);

    /** Whether the permission covers all services, future ones included. */
    Future<Boolean> coversAll(Action action);

    Future<Boolean> isRoot();

    /** Returns the ends of all readable ranges by their start; null if only the store can tell them. */
    @Nullable
    Map<String, String> readRanges();

    /** Returns the elements whose service allows the action. */
    default <T> Future<List<T>> filter(Action action, List<T> elements, Function<T, String> service) {
        return select(action, elements.stream().map(service).toList())
                .map(allowed -> elements.stream()
                        .filter(element -> allowed.test(service.apply(element)))
                        .toList());
    }

    default Future<Boolean> allows(Action action, String service) {
        return select(action, List.of(service)).map(allowed -> allowed.test(service));
    }
}
