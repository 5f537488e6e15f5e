package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the services that are looked up and not held, a few at a time. A name without instances is followed like any other,
 * until there are too many such names: then a {@link RegistryWatch} tells which exist, and the others cost the store nothing.
 * Confined to its loop.
 */
final class FirstLookups {
    /** Lists without instances that may follow each other at once. One more is allowed each second. */
    private static final int MAX_MISSES = 100;

    private static final Logger LOG = LoggerFactory.getLogger(FirstLookups.class);
    private static final int MAX_LISTS = 8;

    private final Following table;
    private final EventLoop loop;
    private final HeldServices held;
    private final Consumer<String> onChange;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private @Nullable RegistryWatch watch;
    private long watchUsedMs;
    /** When all misses so far are paid for. */
    private long missesUntilMs = Long.MIN_VALUE;

    private int lists;
    private boolean readingNames;

    private record Waiting(String service, Promise<Void> known) {}

    /** @param onChange receives the service of each change in the registry, while it is watched */
    FirstLookups(Following table, HeldServices held, Consumer<String> onChange) {
        this.table = table;
        this.loop = table.loop();
        this.held = held;
        this.onChange = onChange;
    }

    /** Completes when the table has a service, or the store has none of this name. Fails with {@link NotLoadedException}. */
    Future<Void> load(String service, long timeoutMs) {
        if (!DnsLabel.isLegal(service) || (!held.follows(service) && isAbsent(service))) {
            return Future.succeededFuture();
        }
        Waiting lookup = new Waiting(service, Promise.promise());
        long timer = loop.after(timeoutMs, () -> {
            waiting.remove(lookup);
            lookup.known().tryFail(new NotLoadedException("the service " + service, "the store does not respond"));
        });
        if (held.follows(service)) {
            follow(lookup);
        } else {
            waiting.add(lookup);
            next();
        }
        return lookup.known().future().onComplete(ended -> loop.cancel(timer));
    }

    /** Whether the store is known to have no instance of a service. */
    boolean isAbsent(String service) {
        // Under a default rule, a name that only another site has needs a view too.
        boolean mayFailOver = table.lists().directory().defaults().failover() != null;
        boolean absent = !mayFailOver
                && watch != null
                && watch.lacks(service)
                && held.freshness(loop.nanoTime()) == Freshness.CURRENT;
        watchUsedMs = absent ? loop.monotonicMs() : watchUsedMs;
        return absent;
    }

    /** This agent has written an instance, which the watch may deliver later than the next lookup arrives. */
    void exists(String service) {
        if (watch != null) {
            watch.add(service);
        }
    }

    /** Returns the watch of all instances, which lasts some minutes from now. */
    RegistryWatch watch() {
        if (watch == null || watch.isClosed()) {
            watch = new RegistryWatch(loop, table.store(), onChange);
        }
        watchUsedMs = loop.monotonicMs();
        return watch;
    }

    boolean isWatching() {
        return watch != null && !watch.isClosed();
    }

    void closeUnusedWatch() {
        if (loop.monotonicMs() - watchUsedMs > HeldServices.UNUSED_MS) {
            close();
        }
    }

    void close() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    boolean isIdle() {
        return lists == 0 && waiting.isEmpty();
    }

    private void next() {
        while (held.isOpen() && lists < MAX_LISTS && !readingNames && !waiting.isEmpty()) {
            if (missesUntilMs > loop.monotonicMs() + MAX_MISSES * 1_000L && !watch().hasNames()) {
                readNames();
                return;
            }
            Waiting lookup = waiting.remove();
            if (held.follows(lookup.service())) {
                follow(lookup);
            } else if (isAbsent(lookup.service())) {
                lookup.known().tryComplete();
            } else {
                lists++;
                follow(lookup).onComplete(listed -> loop.run(() -> listed(lookup.service())));
            }
        }
    }

    private Future<Void> follow(Waiting lookup) {
        return held.follow(lookup.service()).onComplete(none -> ended(lookup), lookup.known()::tryFail);
    }

    /** A lookup begins again if the set of services was replaced before its list arrived. */
    private void ended(Waiting lookup) {
        if (table.lists().holds(lookup.service())) {
            lookup.known().tryComplete();
        } else if (!lookup.known().future().isComplete()) {
            waiting.add(lookup);
            loop.run(this::next);
        }
    }

    private void listed(String service) {
        lists--;
        if (table.lists().holds(service) && table.lists().instances(service).isEmpty()) {
            missesUntilMs = Math.min(
                    Math.max(missesUntilMs, loop.monotonicMs()) + 1_000, loop.monotonicMs() + 2_000L * MAX_MISSES);
        }
        next();
    }

    private void readNames() {
        readingNames = true;
        watch().readNames().onComplete(read -> {
            readingNames = false;
            if (read.succeeded()) {
                LOG.info("endpoint table: many lookups are for services that do not exist, following the names of all");
                next();
            }
            while (read.failed() && !waiting.isEmpty()) {
                waiting.remove().known().tryFail(new NotLoadedException("the services", read.cause()));
            }
        });
    }
}
