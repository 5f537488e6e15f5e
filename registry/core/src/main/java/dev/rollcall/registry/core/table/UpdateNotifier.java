package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Following;
import dev.rollcall.registry.platform.heap.ShrinkingSet;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the subscribers of each service. The first change is delivered at once; changes within the next {@link
 * #COALESCE_MS} are delivered together at the end of that time. Confined to the table's loop.
 */
final class UpdateNotifier {
    private static final long COALESCE_MS = 50;
    /** Name of the topic for changes of any service; no service has this name. */
    static final String ALL = Following.Readers.ANY;

    private final EventLoop loop;
    private final Function<String, @Nullable ServiceView> current;
    private final Map<String, Topic> topics = new HashMap<>();

    /** The services whose subscribers wait for a list that was not available. */
    private final Set<String> postponed = new HashSet<>();

    /** @param current returns null for a service that is not held, or that waits for copies */
    UpdateNotifier(EventLoop loop, Function<String, @Nullable ServiceView> current) {
        this.loop = loop;
        this.current = current;
    }

    void add(String service, Subscriber subscriber) {
        topics.computeIfAbsent(service, Topic::new).subscribers.add(subscriber);
    }

    void remove(String service, Subscriber subscriber) {
        topics.computeIfPresent(service, (name, topic) -> {
            topic.subscribers.remove(subscriber);
            return topic.subscribers.isEmpty() ? null : topic;
        });
        if (!hasSubscribers(service)) {
            postponed.remove(service);
        }
    }

    /** Notes that a new subscriber has not received its first list. */
    void postpone(String service) {
        postponed.add(service);
    }

    /** Delivers the lists that were not available, if they are now. */
    void resume() {
        changed(Set.copyOf(postponed), true);
    }

    boolean hasSubscribers(String service) {
        return topics.containsKey(service);
    }

    /** Returns the services that have subscribers. */
    Set<String> names() {
        Set<String> names = new HashSet<>(topics.keySet());
        names.remove(ALL);
        return names;
    }

    /** Notifies the subscribers of {@link #ALL}. */
    void changedAny() {
        changed(ALL, false);
    }

    /** Tells the subscribers of a service that is not held that the store does not have it. */
    void absent(ServiceView view) {
        Topic topic = topics.get(view.name());
        if (topic != null) {
            topic.subscribers.forEach(subscriber -> subscriber.offer(view, true));
        }
    }

    void changed(Set<String> services, boolean reset) {
        // Iterate over the smaller set: a list may contain thousands of services without subscribers.
        if (services.size() <= topics.size()) {
            services.forEach(service -> changed(service, reset));
        } else {
            topics.keySet().stream().filter(services::contains).toList().forEach(service -> changed(service, reset));
        }
    }

    private void changed(String service, boolean reset) {
        Topic topic = topics.get(service);
        if (topic != null) {
            topic.changed(reset);
        }
    }

    private final class Topic {
        private final String service;
        private final Set<Subscriber> subscribers = new ShrinkingSet<>();
        private boolean coalescing;
        private boolean pending;
        private boolean pendingReset;

        Topic(String service) {
            this.service = service;
        }

        void changed(boolean reset) {
            pending = true;
            pendingReset |= reset;
            if (!coalescing) {
                notifySubscribers();
            }
        }

        private void notifySubscribers() {
            ServiceView view = current.apply(service);
            if (view == null) {
                if (!subscribers.isEmpty()) {
                    postponed.add(service);
                }
                return;
            }
            boolean reset = postponed.remove(service) || pendingReset;
            pending = false;
            pendingReset = false;
            subscribers.forEach(subscriber -> subscriber.offer(view, reset));
            coalescing = true;
            loop.after(COALESCE_MS, () -> {
                coalescing = false;
                if (pending) {
                    notifySubscribers();
                }
            });
        }
    }
}
