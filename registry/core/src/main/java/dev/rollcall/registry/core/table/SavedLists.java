package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.UnconfirmedRecords;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.ListAge;
import dev.rollcall.registry.core.table.records.SavedListsFile;
import dev.rollcall.registry.core.table.records.SavedTime;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the table of a client agent start without the store, from the lists that {@link ListSaver} wrote in the last run.
 *
 * <p>The table starts as it does without a file. The saved lists enter it only if no member responds, or if the store
 * responds and delivers no list. The table then holds these services alone, as content that no quorum has confirmed. So
 * it is outdated, other services are not loaded, and any list of the store replaces a saved one without counting losses.
 * If the store refuses the agent, the saved lists are withdrawn.
 *
 * <p>Confined to the table's loop, except for the public methods.
 */
public final class SavedLists {
    /** Outlasts a weekend. The addresses of older lists may well belong to other services. */
    static final Duration MAX_AGE = Duration.ofDays(3);

    /** Time for a first response of any member. */
    static final long RESPONSE_MS = 3_000;

    /** The same after a run that has ended in an outage, which probably goes on. */
    static final long RESPONSE_IN_OUTAGE_MS = 500;

    /** Time for the first list of a store that responds. */
    private static final long LIST_MS = 10_000;

    private static final long STEP_MS = 100;
    private static final long CHECK_MS = 500;
    private static final int MAX_BYTES = 8 << 20;
    private static final Logger LOG = LoggerFactory.getLogger(SavedLists.class);

    private final EndpointTable table;
    private final EventLoop loop;
    private final SavedListsFile file;
    private final Owner owner;
    private final String boot = SavedTime.currentBoot();
    private final ListSaver saver;
    /** Null without a usable file, and as soon as the table has other content. */
    private SavedListsFile.@Nullable Content pending;

    private long currentNanos;

    /** The agent that has read the lists. */
    public interface Owner {
        /** Names the store and the users of the agent. Lists that were saved under another name are ignored. */
        String name();

        /** Returns what the agent knows about who may read the lists. It contains no secrets. */
        JsonObject access();

        /** Receives the {@link #access} of the last run, before any saved list is served. */
        void assumeAccess(JsonObject saved);

        /** Asks all members at once, without a login. Succeeds when one responds that can be expected to have a quorum. */
        Future<?> reachAnyMember();

        /** Whether an error of the store means that the agent may not read it. */
        boolean isRefusal(@Nullable Throwable error);
    }

    /**
     * Reads the file, which blocks.
     *
     * @param table is {@link EndpointTable#onDemand}, and has not started
     */
    public SavedLists(EndpointTable table, Path path, Owner owner) {
        this.table = table;
        this.loop = table.loop;
        this.file = new SavedListsFile(
                path, (int) Math.min(MAX_BYTES, table.status().maxBytes() / 2));
        this.owner = owner;
        this.saver = new ListSaver(table, file, owner, boot);
        try {
            if (Files.isRegularFile(path)) {
                accept(file.read());
            }
        } catch (IOException | InvalidServiceException unusable) {
            ignore(unusable instanceof FileSystemException ? unusable.toString() : unusable.getMessage());
        }
    }

    private void accept(SavedListsFile.Content content) {
        long ageMs = content.header().current().msUntil(SavedTime.ago(0, loop, boot));
        if (!content.header().owner().equals(owner.name())) {
            ignore("they were saved with another --join, --agent-user or --read-user");
        } else if (ageMs < 0) {
            ignore("their age is unknown, because the clock of this host was set back");
        } else if (ageMs > MAX_AGE.toMillis()) {
            ignore("they are older than " + MAX_AGE.toDays() + " days");
        } else {
            owner.assumeAccess(content.header().access());
            pending = content;
            currentNanos = loop.nanoTime() - TimeUnit.MILLISECONDS.toNanos(ageMs);
            Set<String> names = new HashSet<>();
            content.bySite().values().forEach(lists -> names.addAll(lists.keySet()));
            saver.inherit(names);
            table.scope().expectSaved(names);
        }
    }

    private void ignore(@Nullable String reason) {
        LOG.warn("ignoring the saved lists in {}: {}; lookups need the store", file.path(), reason);
    }

    /** Call it after {@link EndpointTable#start}. */
    public void start() {
        loop.run(() -> {
            saver.start();
            if (pending != null) {
                awaitStore(pending.header().inOutage() ? RESPONSE_IN_OUTAGE_MS : RESPONSE_MS);
            }
        });
    }

    /** Saves the lists a last time. Never fails. */
    public Future<Void> stop() {
        return loop.call(() -> {
            pending = null;
            return loop.timed(saver.stop()).otherwiseEmpty();
        });
    }

    private void awaitStore(long responseMs) {
        table.status().ready().onSuccess(listed -> pending = null);
        var noKey = new KeyValue.Range(InstanceRecord.INSTANCES, InstanceRecord.INSTANCES + "\0", 1, true, 0, true);
        Promise<Void> reached = Promise.promise();
        table.store.sample(noKey, 0).onComplete(read -> reached.tryComplete(), reached::tryFail);
        // A single silent member or a slow login can delay that read for seconds.
        loop.after(CHECK_MS, () -> {
            if (!reached.future().isComplete()) {
                owner.reachAnyMember().onSuccess(responded -> reached.tryComplete());
            }
        });
        failAfter(responseMs, reached);
        reached.future().onComplete(responded -> loop.run(() -> awaitList(0)), cause -> loop.run(() -> restore(cause)));
    }

    /** Counts in steps, so that the time in which a starting process blocks its own loop is not held against the store. */
    private void failAfter(long leftMs, Promise<Void> reached) {
        if (leftMs <= 0) {
            reached.tryFail(new TimeoutException("no member responds"));
        } else if (!reached.future().isComplete()) {
            loop.after(STEP_MS, () -> failAfter(leftMs - STEP_MS, reached));
        }
    }

    /** An early failure decides nothing: an election may end, or a member without a quorum may send its own list. */
    private void awaitList(long waitedMs) {
        Throwable error = table.status().storeError();
        if (error != null && waitedMs >= RESPONSE_MS) {
            restore(error);
        } else if (waitedMs >= LIST_MS) {
            restore(new TimeoutException("no list within " + LIST_MS + " ms"));
        } else if (pending != null) {
            loop.after(CHECK_MS, () -> awaitList(waitedMs + CHECK_MS));
        }
    }

    private void restore(Throwable cause) {
        SavedListsFile.Content content = pending;
        pending = null;
        if (content == null || table.snapshot().revision() > 0) {
            return;
        }
        if (owner.isRefusal(cause) || owner.isRefusal(table.status().storeError())) {
            table.scope().expectSaved(Set.of());
            ignore("the store refuses this agent");
            return;
        }
        ListAge saved = new ListAge.Fixed(false, currentNanos, cause);
        long revision = content.header().revision();
        table.review().assumeFleetSize(content.header().fleetSize());
        List<EndpointTable> restored = new ArrayList<>();
        // This site sorts first, and its directory names the others.
        content.bySite().forEach((site, lists) -> {
            boolean local = site.equals(SavedListsFile.LOCAL);
            EndpointTable ofSite = local ? table : table.sites().open(site);
            if (ofSite != null) {
                ofSite.scope().restore(lists, revision, saved, local && content.allServices());
                restored.add(0, ofSite);
            }
        });
        UnconfirmedRecords records = table.model.corrections.unconfirmed();
        if (table.hasProbes()) {
            content.header().unreachable().forEach(key -> records.presumeDead(key, loop.monotonicMs()));
            table.refresh(records.takeChanged());
        }
        // Their clients have used them in the last run, and should not get a dead endpoint with their first lookup.
        table.snapshot().views().forEach(table::noteUse);
        // This site comes last, so that no reader gets a list without its failover.
        restored.forEach(ofSite -> ofSite.readers.loaded());
        LOG.warn(
                "serving the saved lists of {} service(s), which are {} s old, until the store is available: {}",
                table.status().heldServices(),
                table.ageMs() / 1_000,
                cause.getMessage());
        restored.forEach(this::awaitReplacement);
    }

    private void awaitReplacement(EndpointTable restored) {
        if (restored.freshness() != Freshness.SAVED || restored.scope().isClosed()) {
            restored.review().assumeFleetSize(0);
            return;
        }
        Throwable error = restored.status().storeError();
        if (owner.isRefusal(error)) {
            LOG.warn(
                    "{}: dropping the saved lists, because the store refuses this agent", restored.model.lists.title());
            restored.scope().restore(Map.of(), 0, new ListAge.Fixed(false, currentNanos, error), false);
        } else {
            loop.after(CHECK_MS, () -> awaitReplacement(restored));
        }
    }
}
