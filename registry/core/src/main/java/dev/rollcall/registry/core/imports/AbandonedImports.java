package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.core.imports.ImportWriter.Write;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks the instances of a source whose importer is gone, and deletes them when the time that it has stated is over. Each write
 * has the condition that no importer is elected. Thread-safe.
 */
public final class AbandonedImports {
    private static final Logger LOG = LoggerFactory.getLogger(AbandonedImports.class);

    /** Time for a restart of an importer, or for its return after an outage of the store. */
    private static final long GRACE_MS = 60_000;

    private static final long TICK_MS = 1_000;

    /** A mirror that works is never this old. */
    private static final long MAX_AGE_MS = 7_000;

    private static final int MAX_SOURCES = 1_000;
    private static final int PAGE = 240;

    private final EventLoop loop;
    private final KeyValue store;
    private Sources sources = new Sources();
    private @Nullable KeyMirror mirror;
    private Future<Void> sweep = Future.succeededFuture();
    private volatile int count;

    public AbandonedImports(EventLoop loop, KeyValue store) {
        this.loop = loop;
        this.store = store;
    }

    /** Returns the number of sources whose importer is gone; 0 unless this is started. */
    public int count() {
        return count;
    }

    public void start() {
        stop();
        loop.run(() -> {
            mirror = KeyMirror.ofRange(
                    loop, store, ImportState.PREFIX, (revision, changes) -> sources.add(changes), Sources::new);
            mirror.start();
            tick(mirror);
        });
    }

    public void stop() {
        loop.run(() -> {
            if (mirror != null) {
                mirror.close();
            }
            mirror = null;
            sources = new Sources();
            count = 0;
        });
    }

    /** Counts ticks instead of time, so that a pause of this process is not held against an importer. */
    private void tick(KeyMirror started) {
        if (!started.equals(mirror)) {
            return;
        }
        loop.after(TICK_MS, () -> tick(started));
        boolean current = started.failure() == null && started.ageMs() < MAX_AGE_MS;
        for (Source source : sources.byName.values()) {
            source.absentMs = source.owned || !current ? 0 : source.absentMs + TICK_MS;
            if (source.absentMs >= Math.min(GRACE_MS, source.expireAfterMs / 2) && sweep.isComplete()) {
                handleAbsence(source);
            }
        }
        count = (int) sources.byName.values().stream()
                .filter(source -> !source.owned && source.goneSinceMs != 0)
                .count();
    }

    private void handleAbsence(Source source) {
        long sinceMs = source.goneSinceMs == 0 ? loop.currentTimeMillis() - source.absentMs : source.goneSinceMs;
        long endMs = sinceMs + source.expireAfterMs;
        boolean expired = loop.currentTimeMillis() >= endMs;
        if (source.marked && !expired) {
            return;
        }
        String reason = "the sync of " + source.name + " is gone since " + Instant.ofEpochSecond(sinceMs / 1_000)
                + (expired
                        ? ", so its instances are removed"
                        : ", so its instances may be outdated: start it, or they leave at "
                                + Instant.ofEpochSecond(endMs / 1_000));
        source.marked = true;
        sweep = noteAbsence(source, sinceMs)
                .onSuccess(writer -> LOG.warn("{}", reason))
                .compose(writer ->
                        Future.<Void>future(done -> sweep(writer, InstanceRecord.INSTANCES, reason, expired, done)))
                .onFailure(cause -> {
                    LOG.debug("cannot change the instances of {}: {}", source.name, cause.toString());
                    source.marked = false;
                    source.absentMs = 0;
                });
    }

    /** A full store refuses this write. It elects no importer either, so the absence of one proves nothing. */
    private Future<ImportWriter> noteAbsence(Source source, long sinceMs) {
        String key = ImportState.key(source.name);
        Compare absent = new Compare(ImportState.ownerKey(source.name), 0);
        Compare unchanged = new Compare(key, source.revision);
        Future<Long> written = store.txn(List.of(), List.of(new Get(key)), List.of())
                .map(read -> read.found().isEmpty() ? "" : read.found().get(0).value())
                .map(ImportState::decode)
                .map(state -> new ImportState(state.identity(), state.expireAfterMs(), sinceMs, state.notes()))
                .compose(state -> state.write(store, source.name, absent, unchanged));
        return timed(written)
                .map(at -> new ImportWriter(loop, store, source.name, List.of(absent, new Compare(key, at))));
    }

    /** Reads the records from the store, because the table of this agent may hold only some services. */
    private void sweep(ImportWriter writer, String from, String reason, boolean expired, Promise<Void> done) {
        var range = new KeyValue.Range(from, InstanceRecord.INSTANCES + Character.MAX_VALUE, PAGE, false, 0, false);
        timed(store.range(range))
                .compose(page -> change(writer, page.pairs(), reason, expired).map(page))
                .onFailure(done::fail)
                .onSuccess(page -> {
                    if (page.more()) {
                        sweep(writer, page.pairs().get(page.pairs().size() - 1).key() + '\0', reason, expired, done);
                    } else if (expired) {
                        Delete state = new Delete(ImportState.key(writer.source()));
                        timed(store.txn(writer.fence(), List.of(state), List.of()))
                                .onComplete(deleted -> done.complete(), done::fail);
                    } else {
                        done.complete();
                    }
                });
    }

    /** A marked instance keeps its status, because clients of Consul that ask for passing instances would drop it otherwise. */
    private static Future<Void> change(ImportWriter writer, List<Pair> pairs, String reason, boolean expired) {
        List<Write> marks = new ArrayList<>();
        List<Write> deletions = new ArrayList<>();
        for (Pair pair : pairs) {
            Write own = ImportWriter.own(writer.source(), pair);
            if (own != null && expired) {
                marks.add(own.draining(reason));
                deletions.add(own.deletion());
            } else if (own != null && !own.instance().details().reason().equals(reason)) {
                marks.add(own.withReason(reason));
            }
        }
        return writer.write(marks, taken -> {}).compose(marked -> writer.write(deletions, taken -> {}));
    }

    private <T> Future<T> timed(Future<T> call) {
        return loop.withTimeout(ImportWriter.CALL_TIMEOUT_MS, call);
    }

    private static final class Source {
        final String name;
        boolean owned;
        boolean marked;

        /** Of its state; 0 if it has none. */
        long revision;

        long expireAfterMs = ImportState.NONE.expireAfterMs();
        long goneSinceMs;
        long absentMs;

        Source(String name) {
            this.name = name;
        }

        void apply(Change change) {
            if (change.pair().key().equals(ImportState.ownerKey(name))) {
                owned = !change.deleted();
                marked = false;
                absentMs = 0;
            } else if (change.pair().key().equals(ImportState.key(name))) {
                ImportState state = ImportState.decode(change.pair().value());
                revision = change.deleted() ? 0 : change.pair().modRevision();
                expireAfterMs = state.expireAfterMs();
                goneSinceMs = state.goneSinceMs();
            }
        }
    }

    private final class Sources implements KeyMirror.Load {
        final Map<String, Source> byName = new TreeMap<>();

        @Override
        public void add(List<Change> changes) {
            for (Change change : changes) {
                String key = change.pair().key();
                String name = key.substring(ImportState.PREFIX.length()).split("/", 2)[0];
                if (DnsLabel.isLegal(name) && (byName.size() < MAX_SOURCES || byName.containsKey(name))) {
                    Source source = byName.computeIfAbsent(name, Source::new);
                    source.apply(change);
                    if (!source.owned && source.revision == 0) {
                        byName.remove(name);
                    }
                }
            }
        }

        @Override
        public void complete(long revision) {
            sources = this;
        }
    }
}
