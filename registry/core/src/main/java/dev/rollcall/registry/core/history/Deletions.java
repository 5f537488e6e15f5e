package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the log and to the history that a client of the store has deleted what operators have defined, which no agent writes
 * again. The public methods are thread-safe.
 *
 * <p>One request can also delete the history and the key of its recorder. So all voters watch, and the next recorder has the
 * events. The work for the deletions of one period is limited, however many they are.
 */
public final class Deletions {
    /** Limit of the records of one kind that are read and recorded in a period. */
    static final int MAX_RECORDED = 50;

    private static final Logger LOG = LoggerFactory.getLogger(Deletions.class);
    private static final int MAX_LOGGED = 20;
    private static final long PERIOD_MS = 500;
    private static final long REVIEW_MS = 10_000;
    private static final long DENIED_MS = 60_000;

    private final EventLoop loop;
    private final TimedStore store;
    private final BooleanSupplier wanted;
    private final Consumer<InstanceChange> history;
    private final Map<String, KeyMirror> mirrors = new HashMap<>();
    private final Map<DeletedRecord.Kind, Group> pending = new EnumMap<>(DeletedRecord.Kind.class);
    private long timer = -1;
    private boolean reporting;
    private boolean closed;

    /** The deletions of one kind in a period. */
    private static final class Group {
        private final List<DeletedRecord> first = new ArrayList<>();
        private long more;
    }

    /** @param wanted whether this agent is a voter or the recorder */
    public Deletions(TimedStore store, BooleanSupplier wanted, Consumer<InstanceChange> history) {
        this.loop = store.loop();
        this.store = store;
        this.wanted = wanted;
        this.history = history;
    }

    /** Opens or closes the watches as wanted, now and periodically. */
    public void start() {
        loop.run(this::review);
    }

    public void stop() {
        loop.run(() -> {
            closed = true;
            review();
        });
    }

    private void review() {
        loop.cancel(timer);
        if (!closed && wanted.getAsBoolean()) {
            DeletedRecord.PREFIXES.stream()
                    .filter(prefix -> !mirrors.containsKey(prefix))
                    .forEach(this::watch);
        } else {
            mirrors.values().forEach(KeyMirror::close);
            mirrors.clear();
        }
        if (!closed) {
            timer = loop.after(REVIEW_MS, this::review);
        }
    }

    private void watch(String prefix) {
        KeyMirror.Listener listener = new KeyMirror.Listener() {
            @Override
            public void changed(long revision, List<Change> changes) {
                changes.stream().filter(Change::deleted).forEach(Deletions.this::add);
            }

            @Override
            public void lost(String reason) {
                mirrors.remove(prefix);
            }

            @Override
            public void failed(Throwable cause) {
                KeyMirror mirror = mirrors.get(prefix);
                if (mirror != null && cause instanceof KeyValueException refused && refused.isDenied()) {
                    mirror.close();
                    loop.after(DENIED_MS, () -> mirrors.remove(prefix, mirror));
                }
            }
        };
        KeyMirror mirror = KeyMirror.ofChanges(loop, store.untimed(), prefix, listener, 0);
        mirrors.put(prefix, mirror);
        mirror.start();
    }

    private void add(Change change) {
        DeletedRecord record = DeletedRecord.of(change.pair());
        if (record == null) {
            return;
        }
        Group group = pending.computeIfAbsent(record.kind(), kind -> new Group());
        if (group.first.size() < MAX_RECORDED) {
            group.first.add(record);
        } else {
            group.more++;
        }
        scheduleReport();
    }

    private void scheduleReport() {
        if (!reporting && !closed && !pending.isEmpty()) {
            reporting = true;
            loop.after(PERIOD_MS, this::report);
        }
    }

    private void report() {
        List<Future<?>> reports =
                pending.values().stream().<Future<?>>map(this::report).toList();
        pending.clear();
        Future.join(reports).onComplete(done -> {
            reporting = false;
            scheduleReport();
        });
    }

    /** Reads one record at a time, because any client can store a large value. */
    private Future<?> report(Group group) {
        List<DeletedRecord> lost = new ArrayList<>();
        Future<?> read = Future.succeededFuture();
        for (DeletedRecord record : group.first) {
            // A deletion that cannot be explained, for example after a compaction, is reported without its content.
            read = read.transform(previous -> previous.failed() || closed
                            ? Future.<Void>failedFuture("an earlier read has failed")
                            : record.explain(store, group.first)
                                    .onSuccess(found -> found.ifPresent(lost::add))
                                    .<Void>mapEmpty())
                    .onFailure(cause -> lost.add(record));
        }
        return read.onComplete(done -> {
            if (!lost.isEmpty() && !closed) {
                report(lost, group.more);
            }
        });
    }

    private void report(List<DeletedRecord> lost, long more) {
        DeletedRecord first = lost.get(0);
        String names = lost.stream().limit(MAX_LOGGED).map(DeletedRecord::text).collect(Collectors.joining(", "));
        long unnamed = more + Math.max(0, lost.size() - MAX_LOGGED);
        LOG.warn(
                "{} deleted from the store: {}{}; no agent restores them, so define them again; until the next compaction, this shows the old values: {}",
                first.kind().subject,
                names,
                unnamed == 0 ? "" : " and " + unnamed + " more",
                first.command());
        lost.forEach(record -> history.accept(record.event()));
        if (more > 0) {
            history.accept(first.eventOfFurther(more));
        }
    }
}
