package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.SavedListsFile;
import dev.rollcall.registry.core.table.records.SavedTime;
import dev.rollcall.registry.core.table.records.ServiceUses;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the file of {@link SavedLists} equal to the stored records of the services in use, or of all; see {@link ClientUses}.
 * Confined to the table's loop.
 *
 * <p>A change is written at once, and followed by a pause that grows with the file. Unchanged lists are written again
 * only for their time: when an outage begins, when the agent stops, and rarely at rest. So the age after a crash can be
 * too high, but not too low.
 */
final class ListSaver {
    private static final Logger LOG = LoggerFactory.getLogger(ListSaver.class);
    private static final long MIN_PAUSE_MS = 200;
    private static final long BYTES_PER_MS = 256;
    private static final long REVIEW_MS = 5_000;
    private static final long RETRY_MS = 10_000;
    private static final long RENEW_SMALL_MS = 600_000;
    private static final long RENEW_LARGE_MS = 3_600_000;
    private static final int SMALL_BYTES = 64 << 10;
    /** Ages are reported in seconds. */
    private static final long PRECISION_MS = 1_000;

    private static final long UNUSED_MS = 3_600_000;
    private static final int MAX_FOLLOWED = 10_000;
    private static final int MAX_UNREACHABLE = 500;

    private final EndpointTable table;
    private final EventLoop loop;
    private final SavedListsFile file;
    private final SavedLists.Owner owner;
    private final String boot;
    /**
     * The names that had a subscriber, or a list in the last run. Unlike {@link ClientUses} it has those without instances,
     * because the subscriber of {@code canary.orders} has to know that no service has this name.
     */
    private final ServiceUses followed = new ServiceUses(MAX_FOLLOWED);

    /** The last write of this run; null if there is none, or if the file was deleted since. */
    private @Nullable InFile inFile;
    /** The running or last operation on the file. Never fails. */
    private Future<Void> operation = Future.succeededFuture();

    private boolean hasFile;
    private boolean changed;
    private boolean failing;
    private State state = State.IDLE;

    private enum State {
        IDLE,
        /** A write, or the pause after it, ends with another call of {@link ListSaver#next}. */
        BUSY,
        STOPPED
    }

    private record InFile(SavedListsFile.Header header, SavedListsFile.Lists lists, SavedListsFile.Written result) {}

    ListSaver(EndpointTable table, SavedListsFile file, SavedLists.Owner owner, String boot) {
        this.table = table;
        this.loop = table.loop;
        this.file = file;
        this.owner = owner;
        this.boot = boot;
        followed.advance(loop.monotonicMs());
    }

    /** Keeps the services in the file of the last run, whose clients may not have returned yet. */
    void inherit(Set<String> services) {
        hasFile = true;
        services.forEach(this::follow);
    }

    private boolean follow(String name) {
        return DnsLabel.isLegal(name) && followed.touch(name);
    }

    void start() {
        table.uses().onNew(() -> loop.run(this::changed));
        table.scope().listen(this::changed, name -> {
            if (follow(name)) {
                changed();
            }
        });
        table.status().ready().onSuccess(ready -> {
            holdCopies();
            changed();
        });
        review();
    }

    Future<Void> stop() {
        state = State.STOPPED;
        return operation.compose(previous -> save());
    }

    private void review() {
        if (state == State.STOPPED) {
            return;
        }
        loop.after(REVIEW_MS, this::review);
        followed.advance(loop.monotonicMs());
        tables().values().forEach(one -> one.scope().neededNames().forEach(this::follow));
        if (table.freshness() == Freshness.CURRENT) {
            followed.forgetBefore(loop.monotonicMs() - UNUSED_MS);
            holdCopies();
        }
        if (isForbidden() ? hasFile : inFile != null && needsHeader(inFile)) {
            changed();
        }
    }

    /** Loads the copies to which the services can fail over, also without a lookup. An outage would be too late for that. */
    private void holdCopies() {
        if (!table.directory().links().isEmpty() && table.scope().isOnDemand()) {
            for (String name : names()) {
                if (table.status().holds(name)) {
                    ServiceRules rules = table.snapshot().view(name).rules();
                    for (String site : table.directory().failoverOf(rules).to()) {
                        var unused = table.site(site).inspect(name);
                    }
                }
            }
        }
    }

    private void changed() {
        changed = true;
        if (state == State.IDLE) {
            state = State.BUSY;
            loop.run(this::next);
        }
    }

    private void next() {
        if (state == State.BUSY && changed) {
            changed = false;
            operation = save();
            long pauseMs = operation.isComplete() || inFile == null
                    ? 0
                    : inFile.result().bytes() / BYTES_PER_MS;
            operation.onComplete(done -> loop.after(failing ? RETRY_MS : Math.max(MIN_PAUSE_MS, pauseMs), this::next));
        } else if (state == State.BUSY) {
            state = State.IDLE;
        }
    }

    /** A voter has its store, and an agent that the store refuses must not serve the lists after a restart. */
    private boolean isForbidden() {
        return !table.scope().isOnDemand() || owner.isRefusal(table.status().storeError());
    }

    private Future<Void> save() {
        if (isForbidden()) {
            return delete();
        }
        if (!table.status().ready().succeeded() || table.freshness() == Freshness.SAVED) {
            return Future.succeededFuture();
        }
        SavedListsFile.Lists lists = lists();
        if (lists.byService().isEmpty()) {
            return delete();
        }
        InFile before = inFile;
        if (before != null && lists.equals(before.lists()) && !needsHeader(before)) {
            return Future.succeededFuture();
        }
        SavedListsFile.Header header = header();
        return onWorker(() -> file.write(header, lists), result -> {
            if (!result.omitted().isEmpty()
                    && (before == null || before.result().omitted().isEmpty())) {
                LOG.warn(
                        "the saved lists lack {} services, such as {}, because they exceed {} bytes;"
                                + " after a restart, lookups of these services need the store",
                        result.omitted().size(),
                        result.omitted().get(0),
                        file.maxBytes());
            }
            hasFile = true;
            inFile = new InFile(header, lists, result);
        });
    }

    private Future<Void> delete() {
        inFile = null;
        return hasFile
                ? onWorker(() -> Files.deleteIfExists(file.path()), deleted -> hasFile = false)
                : Future.succeededFuture();
    }

    private <T> Future<Void> onWorker(Callable<T> task, Consumer<T> onSuccess) {
        Promise<Void> ended = Promise.promise();
        loop.blocking(task)
                .onComplete(result -> loop.run(() -> {
                    if (result.succeeded()) {
                        onSuccess.accept(result.result());
                    } else if (!failing) {
                        LOG.warn(
                                "cannot save the lists in use, so a restart without voters lacks their changes: {};"
                                        + " make --data-dir writable, or free some space",
                                result.cause().toString());
                    }
                    failing = result.failed();
                    changed |= failing;
                    ended.complete();
                }));
        return ended.future();
    }

    private boolean needsHeader(InFile written) {
        SavedListsFile.Header before = written.header();
        SavedListsFile.Header now = header();
        long renewMs = written.result().bytes() <= SMALL_BYTES ? RENEW_SMALL_MS : RENEW_LARGE_MS;
        long laterMs = now.current().monotonicMs() - before.current().monotonicMs();
        long clockStepMs = now.current().wallMs() - before.current().wallMs() - laterMs;
        return laterMs > (state == State.STOPPED || table.freshness() != Freshness.CURRENT ? PRECISION_MS : renewMs)
                || Math.abs(clockStepMs) > PRECISION_MS
                || !now.unreachable().equals(before.unreachable())
                || now.inOutage() != before.inOutage()
                || now.fleetSize() > 2 * before.fleetSize()
                || !now.access().equals(before.access());
    }

    private SavedListsFile.Header header() {
        long ageMs =
                tables().values().stream().mapToLong(EndpointTable::ageMs).max().orElseThrow();
        List<String> unreachable = table.model
                .corrections
                .unconfirmed()
                .unreachable()
                .map(instance -> InstanceRecord.instanceKey(instance.service(), instance.id()))
                .sorted()
                .limit(MAX_UNREACHABLE)
                .toList();
        SavedTime current = SavedTime.ago(ageMs, loop, boot);
        return new SavedListsFile.Header(
                owner.name(),
                owner.access(),
                current,
                table.snapshot().revision(),
                table.review().fleetSize(),
                table.freshness() != Freshness.CURRENT,
                unreachable);
    }

    /** Returns the local table, and those of other sites that have lists, by site. */
    private Map<String, EndpointTable> tables() {
        Map<String, EndpointTable> tables = new TreeMap<>(table.sites().opened());
        tables.values()
                .removeIf(copies -> !copies.status().ready().succeeded()
                        || owner.isRefusal(copies.status().storeError()));
        tables.put(SavedListsFile.LOCAL, table);
        return tables;
    }

    private Set<String> names() {
        Set<String> names = new HashSet<>(followed.names());
        names.addAll(table.uses().names());
        return names;
    }

    private SavedListsFile.Lists lists() {
        Map<String, EndpointTable> tables = tables();
        Map<String, List<SavedListsFile.Stored>> byService = new HashMap<>();
        TableSnapshot local = table.snapshot();
        Set<String> used = names();
        Set<String> saved = new HashSet<>(used);
        if (table.uses().hasCatalog() && local.holdsAll()) {
            local.services().forEach(view -> saved.add(view.name()));
        }
        for (String name : saved) {
            tables.forEach((site, ofSite) -> {
                TableSnapshot snapshot = ofSite.snapshot();
                if (snapshot.holds(name) && !snapshot.isIncomplete(name) && !hasOnlySuspects(local.view(name))) {
                    List<ServiceInstance> instances = ofSite.model.lists.instances(name);
                    byService
                            .computeIfAbsent(name, first -> new ArrayList<>())
                            .add(new SavedListsFile.Stored(
                                    site, snapshot.view(name).rules(), instances));
                }
            });
        }
        boolean all = local.holdsAll()
                && !local.isIncomplete()
                && local.views().stream().allMatch(view -> !view.exists() || byService.containsKey(view.name()));
        return new SavedListsFile.Lists(table.directory(), byService, used, all);
    }

    /** Suspects are not saved, and an empty list in their place would make gateways drop them. */
    private boolean hasOnlySuspects(ServiceView view) {
        return view.isProtected()
                && view.failover().isEmpty()
                && table.model.lists.instances(view.name()).stream().noneMatch(ServiceInstance::isEndpoint);
    }
}
