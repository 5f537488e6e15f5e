package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.imports.ReconcileQueue;
import dev.rollcall.registry.core.imports.keys.FollowedPrefixes.Entry;
import dev.rollcall.registry.core.imports.keys.FollowedPrefixes.Prefix;
import dev.rollcall.registry.core.register.RenewedLease;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.PublishedKey;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link PublishedKey}s below a prefix equal to the endpoints of a target. An endpoint that has a key of its own there gets no
 * second one. Each write has the condition that its key is unchanged. Confined to its loop.
 */
final class Publication implements FollowedPrefixes.Listener {
    /** For so long, the keys outlast the last agent that could write them. */
    private static final int TTL_SECONDS = 3_600;

    /** etcd allows 128 operations. */
    private static final int BATCH = 100;

    private final TimedStore store;
    private final Compare elected;
    private final RenewedLease lease;
    private final ReconcileQueue queue;
    private final Prefix prefix;
    private @Nullable TableSubscription subscription;

    /** Null until they are known. */
    private @Nullable List<ServiceInstance> endpoints;

    private String problem = "";
    private boolean withdrawn;
    private boolean closed;

    private record Write(Compare unchanged, Op operation) {}

    Publication(
            TimedStore store, Compare elected, FollowedPrefixes prefixes, KeyRule rule, FrameworkKeys.Options options) {
        this.store = store;
        this.elected = elected;
        this.queue = new ReconcileQueue(store.loop(), key -> reconcile(), (key, outcome) -> problem = outcome);
        this.lease = new RenewedLease(store.loop(), store.untimed(), this::schedule);
        this.prefix = prefixes.open(rule, this);
        try {
            subscription = options.follow().apply(rule.service(), this::setEndpoints);
        } catch (Targets.LimitException full) {
            problem = String.valueOf(full.getMessage());
        }
    }

    private void setEndpoints(List<ServiceInstance> next) {
        if (!withdrawn) {
            endpoints = next;
            schedule();
        }
    }

    private void schedule() {
        queue.add("");
    }

    @Override
    public void changed(Prefix same, @Nullable Entry before, @Nullable Entry after) {
        schedule();
    }

    @Override
    public void listed(Prefix same) {
        schedule();
    }

    KeyRule rule() {
        return prefix.rule;
    }

    String problem() {
        return prefix.problem().isEmpty() ? problem : prefix.problem();
    }

    boolean hasCaughtUp() {
        return !problem().isEmpty() || (endpoints != null && prefix.isListed() && queue.isIdle());
    }

    boolean isWithdrawn() {
        return withdrawn;
    }

    /** Deletes all keys, because the rule has ended. */
    void withdraw() {
        unsubscribe();
        withdrawn = true;
        endpoints = List.of();
        schedule();
    }

    /** @param revokes false to leave the keys to another publication */
    void close(boolean revokes) {
        unsubscribe();
        closed = true;
        prefix.close();
        if (revokes) {
            var unused = lease.revoke();
        } else {
            lease.detach();
        }
    }

    private void unsubscribe() {
        if (subscription != null) {
            subscription.close();
        }
        subscription = null;
    }

    private Future<Void> reconcile() {
        if (closed || endpoints == null || !prefix.isListed()) {
            return Future.succeededFuture();
        }
        List<ServiceInstance> wanted = withoutOwnKeys(endpoints);
        Future<Void> leased = wanted.isEmpty() || lease.isHeld() ? Future.succeededFuture() : lease.grant(TTL_SECONDS);
        // New keys come first, so that no list is empty in between. A full store still loses the keys of dead
        // instances.
        return leased.compose(held -> replace(wanted)).recover(cause -> {
            if (cause instanceof KeyValueException refused && refused.isLeaseNotFound()) {
                lease.detach();
            }
            Set<String> alive =
                    wanted.stream().flatMap(ServiceInstance::hostPorts).collect(Collectors.toSet());
            Future<Void> cleaned = cause instanceof KeyValueException refused && refused.isFull()
                    ? delete(entry -> entry.instance() == null
                            || !alive.contains(entry.instance().hostPort()))
                    : Future.succeededFuture();
            return cleaned.transform(done -> Future.failedFuture(cause));
        });
    }

    /** An instance that was adopted from this prefix outlasts its key for a moment. */
    private List<ServiceInstance> withoutOwnKeys(List<ServiceInstance> all) {
        Set<String> ofPrograms = prefix.entries.values().stream()
                .filter(entry -> !entry.published())
                .flatMap(entry -> Stream.ofNullable(entry.instance()))
                .flatMap(ServiceInstance::hostPorts)
                .collect(Collectors.toSet());
        return all.stream()
                .filter(one -> one.port() != 0 && !KeyFormat.sourceOf(one).startsWith(rule().prefix()))
                .filter(one -> one.hostPorts().noneMatch(ofPrograms::contains))
                .toList();
    }

    private Future<Void> replace(List<ServiceInstance> wanted) {
        if (closed) {
            lease.detach();
            return Future.succeededFuture();
        }
        Set<String> keys = new HashSet<>();
        List<Write> added = new ArrayList<>();
        String name = KeyRule.nameOf(rule().prefix());
        for (ServiceInstance endpoint : wanted) {
            String value = InstanceWrites.asStored(rule().format().encode(endpoint, name));
            String key = PublishedKey.of(rule().prefix(), endpoint.id(), value, lease.id());
            if (keys.add(key) && !prefix.entries.containsKey(key)) {
                added.add(new Write(new Compare(key, 0), new Put(key, value, lease.id())));
            }
        }
        return write(added).compose(done -> delete(entry -> !keys.contains(entry.key())));
    }

    /** The keys in a directory below belong to another rule. */
    private Future<Void> delete(Predicate<Entry> unwanted) {
        int start = rule().prefix().length();
        return write(prefix.entries.values().stream()
                .filter(entry -> entry.published() && entry.key().indexOf('/', start) < 0 && unwanted.test(entry))
                .map(entry -> new Write(new Compare(entry.key(), entry.modRevision()), new Delete(entry.key())))
                .toList());
    }

    private Future<Void> write(List<Write> writes) {
        Future<Void> done = Future.succeededFuture();
        for (int first = 0; first < writes.size(); first += BATCH) {
            List<Write> batch = writes.subList(first, Math.min(first + BATCH, writes.size()));
            List<Compare> conditions = Stream.concat(
                            Stream.of(elected), batch.stream().map(Write::unchanged))
                    .toList();
            done = done.compose(previous -> store.txn(
                            conditions, batch.stream().map(Write::operation).toList()))
                    .compose(result -> result.succeeded()
                            ? Future.succeededFuture()
                            : Future.failedFuture(new ReconcileQueue.Outdated()));
        }
        return done;
    }
}
