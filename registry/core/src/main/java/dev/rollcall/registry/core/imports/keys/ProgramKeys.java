package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.PublishedKey;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that the processes of a service have written themselves, as far as a rule knows of them. No drain withdraws those.
 *
 * @param byInstance a key for each id
 * @param unread the prefixes that this agent may not read
 */
public record ProgramKeys(Map<String, String> byInstance, Set<String> unread) {
    private static final int PAGE = 500;

    /** Reads the store. */
    public static Future<ProgramKeys> of(TimedStore store, ServiceView service) {
        ProgramKeys found = new ProgramKeys(new TreeMap<>(), new TreeSet<>());
        Map<String, String> ids = new HashMap<>();
        for (ServiceInstance instance : service.instances()) {
            String key = KeyFormat.sourceOf(instance);
            if (key.isEmpty()) {
                instance.hostPorts().forEach(address -> ids.put(address, instance.id()));
            } else {
                found.byInstance.put(instance.id(), key);
            }
        }
        if (ids.isEmpty()) {
            return Future.succeededFuture(found);
        }
        return store.find(KeyRule.KEY).compose(stored -> {
            Future<Void> read = Future.succeededFuture();
            for (KeyRule rule : KeyRule.decode(stored.map(Pair::value).orElse(""))) {
                String directory = directoryOf(rule, service);
                if (directory != null) {
                    read = read.compose(previous -> found.scan(store, rule, directory, ids));
                }
            }
            return read.map(found);
        });
    }

    private static @Nullable String directoryOf(KeyRule rule, ServiceView service) {
        if (rule.publishes()) {
            boolean concerns = Target.candidates(rule.service()).stream()
                    .anyMatch(target -> target.service().equals(service.name()));
            return concerns ? rule.prefix() : null;
        }
        if (!rule.isOpen() && !rule.names(service.registeredName())) {
            return null;
        }
        return rule.service().isEmpty() ? rule.prefix() + service.registeredName() + "/" : rule.prefix();
    }

    private Future<Void> scan(TimedStore store, KeyRule rule, String directory, Map<String, String> ids) {
        String end = directory.substring(0, directory.length() - 1) + '0';
        return store.read(
                        new KeyValue.Range(directory, end, PAGE, false, 0, false),
                        pair -> addresses(rule, pair)
                                .flatMap(address -> Stream.ofNullable(ids.get(address)))
                                .forEach(id -> byInstance.putIfAbsent(id, pair.key())))
                .<Void>mapEmpty()
                .recover(cause -> {
                    if (cause instanceof KeyValueException refused && refused.isDenied()) {
                        unread.add(directory);
                        return Future.succeededFuture();
                    }
                    return Future.failedFuture(cause);
                });
    }

    private static Stream<String> addresses(KeyRule rule, Pair pair) {
        try {
            return PublishedKey.matches(pair.key(), pair.value(), pair.lease())
                    ? Stream.empty()
                    : rule.instanceOf(pair.key(), pair.value()).hostPorts();
        } catch (InvalidServiceException skipped) {
            return Stream.empty();
        }
    }
}
