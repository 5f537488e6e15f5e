package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.Footprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Events that are written in one transaction, each to its service and to the timeline of all services. The blocks of a
 * service do not overlap, so that a reader can continue from any event.
 */
final class Batch {
    /** Maximum number of events. */
    static final int MAX_EVENTS = 200;

    /** Limit of the texts in the events, which are written twice. etcd accepts 1.5 MiB, and a reader blocks of 256 KiB. */
    private static final int MAX_TEXT_BYTES = 200 << 10;
    /** Maximum number of writes. etcd accepts 128 operations; the others delete blocks and write the position. */
    private static final int MAX_WRITES = 80;

    private final FrequentChanges frequent;
    private final List<Draft> drafts = new ArrayList<>();
    private final Map<String, Draft> open = new HashMap<>();
    private final Map<Long, List<Draft>> combined = new HashMap<>();
    private long nextSequence;
    private int events;
    private long textBytes;

    /**
     * A block to write.
     *
     * @param isNew whether the block does not exist yet
     */
    private record Draft(String service, List<HistoryEvent> events, boolean isNew) {}

    Batch(FrequentChanges frequent, long nextSequence) {
        this.frequent = frequent;
        this.nextSequence = nextSequence;
    }

    /** Returns the sequence for the first event of the next batch. */
    long nextSequence() {
        return nextSequence;
    }

    /** Whether another event could exceed the limits. */
    boolean isFull() {
        return events >= MAX_EVENTS || textBytes >= MAX_TEXT_BYTES || drafts.size() + 2 > MAX_WRITES;
    }

    void add(InstanceChange change, long timeMs, boolean late) {
        events++;
        textBytes += Footprint.of(change.address(), change.agent(), change.reason(), change.user());
        textBytes += Footprint.of(change.name(), change.registeredId());
        HistoryEvent event = HistoryEvent.of(nextSequence++, timeMs, late, change);
        HistoryEvent group = frequent.combine(event);
        if (group == null) {
            append(change.service(), event);
            append(Block.TIMELINE, event);
            return;
        }
        boolean isNew = group.sequence() == event.sequence();
        List<Draft> copies = combined.computeIfAbsent(
                group.sequence(), sequence -> List.of(draft(change.service(), isNew), draft(Block.TIMELINE, isNew)));
        for (Draft copy : copies) {
            copy.events().clear();
            copy.events().add(group);
        }
    }

    private void append(String service, HistoryEvent event) {
        Draft draft = open.get(service);
        if (draft == null || draft.events().size() == Block.MAX_EVENTS) {
            draft = draft(service, true);
            open.put(service, draft);
        }
        draft.events().add(event);
    }

    private Draft draft(String service, boolean isNew) {
        open.remove(service);
        Draft draft = new Draft(service, new ArrayList<>(), isNew);
        drafts.add(draft);
        return draft;
    }

    /** Returns the writes, and adds the new blocks to the retention. */
    List<Op> writes(Retention retention) {
        List<Op> writes = new ArrayList<>(drafts.size());
        for (Draft draft : drafts) {
            Block block = Block.of(draft.service(), draft.events());
            writes.add(new Put(block.key(), Block.encode(draft.events()), 0));
            if (draft.isNew()) {
                retention.add(block);
            }
        }
        return writes;
    }
}
