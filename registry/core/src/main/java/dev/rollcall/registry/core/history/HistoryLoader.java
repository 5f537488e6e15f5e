package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Range;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.model.InstanceRecord;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads what a recorder needs to continue the history: the position, the existing blocks, and the instances at the
 * position. If that revision is compacted, the current instances are compared with their last recorded changes instead.
 */
final class HistoryLoader {
    private static final int PAGE_KEYS = 1_000;
    private static final int PAGE_INSTANCES = 500;
    /** With {@link Block#MAX_EVENTS} events each, a page has about 0.5 MiB. */
    private static final int PAGE_BLOCKS = 40;
    /** More than recorders keep. Further ones were written by clients, and are neither counted nor deleted. */
    private static final int MAX_BLOCKS = Retention.MAX_EVENTS + 2 * Retention.MAX_TIMELINE_EVENTS;

    private final TimedStore store;
    private final long emptyRevision;
    private final int maxInstances;
    private final Retention retention = new Retention();
    private int blocks;

    /**
     * The loaded state.
     *
     * @param position where the history continues
     * @param positionRevision {@code modRevision} of the position's key, 0 if it does not exist
     * @param instances the instances at {@code revision}
     * @param revision store revision after which the watch has to continue
     * @param missed changes up to {@code revision} that are not recorded, of which only the order is known
     * @param currentRevision store revision before the load was complete
     */
    record Loaded(
            Position position,
            long positionRevision,
            Retention retention,
            InstanceTracker instances,
            long revision,
            List<InstanceChange> missed,
            long currentRevision) {}

    /** @param emptyRevision a revision without instances, where a new history begins; 0 if none is known */
    HistoryLoader(TimedStore store, long emptyRevision, int maxInstances) {
        this.maxInstances = maxInstances;
        this.emptyRevision = emptyRevision;
        this.store = store;
    }

    Future<Loaded> load() {
        Range keys = range(Block.HISTORY, PAGE_KEYS, true, 0);
        return store.get(Position.KEY)
                .compose(got -> store.read(keys, this::add).compose(read -> load(got.found(), got.revision())));
    }

    /** The newest blocks come first. */
    private void add(Pair pair) {
        Block block = Block.parse(pair.key());
        if (block != null && ++blocks <= MAX_BLOCKS) {
            retention.addOldest(block);
        }
    }

    private Future<Loaded> load(List<Pair> stored, long currentRevision) {
        Position position = stored.isEmpty() ? new Position(emptyRevision, 0, 1, 0) : Position.decode(stored.get(0));
        long written = stored.isEmpty() ? 0 : stored.get(0).modRevision();
        if (position.revision() == 0) {
            return compare(position, written);
        }
        InstanceTracker instances = new InstanceTracker(maxInstances);
        long revision = position.readableRevision(written);
        return store.read(instances("", revision), instances::add)
                .map(read -> new Loaded(position, written, retention, instances, revision, List.of(), currentRevision))
                .recover(cause -> cause instanceof KeyValueException refused && refused.isCompacted()
                        ? compare(position, written)
                        : Future.failedFuture(cause));
    }

    private Future<Loaded> compare(Position stored, long written) {
        // A new position after a damaged one must not repeat a sequence.
        long firstFree = stored.revision() == 0 ? retention.nextSequence() : 0;
        Position position = stored.withSequence(Math.max(stored.sequence(), firstFree));
        InstanceTracker instances = new InstanceTracker(maxInstances);
        return store.read(instances("", 0), instances::add).compose(revision -> {
            Future<List<InstanceChange>> missed = instances.isUnchangedSince(position)
                    ? Future.succeededFuture(List.of())
                    : lastChanges().map(recorded -> instances.changesSince(position, revision, recorded));
            return missed.map(
                    changes -> new Loaded(position, written, retention, instances, revision, changes, revision));
        });
    }

    /** Returns the last recorded change of each instance, by instance key. */
    private Future<Map<String, InstanceChange>> lastChanges() {
        Map<String, InstanceChange> last = new HashMap<>();
        return store.read(range(Block.HISTORY, PAGE_BLOCKS, false, 0), pair -> {
                    for (HistoryEvent event : Block.decode(pair.value())) {
                        InstanceChange change = event.change();
                        if (last.size() < HistoryMemory.MAX_ENTRIES || last.containsKey(change.key())) {
                            last.merge(change.key(), change, (a, b) -> a.revision() >= b.revision() ? a : b);
                        }
                    }
                })
                .map(last);
    }

    /**
     * Returns the range of instance records.
     *
     * @param service name with a slash, empty for all services
     * @param revision 0 for the current one
     */
    static Range instances(String service, long revision) {
        return range(InstanceRecord.INSTANCES + service, PAGE_INSTANCES, false, revision);
    }

    private static Range range(String prefix, int page, boolean keysOnly, long revision) {
        // '0' follows '/', with which all prefixes end.
        return new Range(prefix, prefix.substring(0, prefix.length() - 1) + "0", page, keysOnly, revision, false);
    }
}
