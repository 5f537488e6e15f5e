package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.KeyBudget;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for all readers which runs of agents are alive, and how long the others stay listed. It joins the two keys of each {@link
 * AgentRecord}, which lists and watches deliver in order: first the record, then the key with the lease. Confined to one thread.
 *
 * @param <T> what a reader keeps of a record
 */
final class AgentRuns<T> {
    private static final int RUN_BYTES = 180;

    private final NavigableMap<String, Run<T>> runs = new TreeMap<>();
    private final KeyBudget budget;
    private final BiFunction<Pair, @Nullable AgentRecord, @Nullable T> keep;
    private final ToLongFunction<T> bytes;

    enum State {
        RUNNING,
        HANDED_OVER,
        VANISHED
    }

    /**
     * @param vanished see {@link AgentRecord#vanished}
     * @param revision of the last change of another component
     */
    record Run<T>(
            String key, T content, State state, @Nullable Instant vanished, long revision) {
        boolean isAlive() {
            return state != State.VANISHED;
        }

        /** Whether only voters and operators may write its key. Any other record is a claim of the user of a service. */
        boolean isTrusted() {
            return key.startsWith(AgentRecord.prefixOf("")) || key.startsWith(AgentRecord.prefixOf("rollcall-voter"));
        }

        boolean isListed(long nowMs) {
            return isAlive()
                    || vanished == null
                    || vanished.isAfter(Instant.ofEpochMilli(nowMs).minus(AgentRecord.VANISHED_FOR));
        }

        private Run<T> with(State newState, long newRevision) {
            return new Run<>(key, content, newState, vanished, newRevision);
        }
    }

    /** @param keep gets each key with its record, if that is valid; returns null to leave it out */
    AgentRuns(KeyBudget budget, BiFunction<Pair, @Nullable AgentRecord, @Nullable T> keep, ToLongFunction<T> bytes) {
        this.budget = budget;
        this.keep = keep;
        this.bytes = bytes;
    }

    /** Returns whether a run has changed, or the first one was left out for lack of space. */
    boolean apply(Change change) {
        Pair pair = change.pair();
        String key = pair.key();
        if (key.startsWith(AgentRecord.PREFIX) && key.endsWith(AgentRecord.ALIVE)) {
            Run<T> run = runs.get(key.substring(0, key.length() - AgentRecord.ALIVE.length()));
            State leased = pair.value().equals(AgentRecord.HANDED_OVER) ? State.HANDED_OVER : State.RUNNING;
            return run != null && put(run.with(change.deleted() ? State.VANISHED : leased, pair.modRevision()));
        }
        AgentRecord agent = change.deleted() ? null : AgentRecord.decode(pair.value());
        T content = change.deleted() ? null : keep.apply(pair, agent);
        if (content == null) {
            budget.remove(key);
            return runs.remove(key) != null;
        }
        Run<T> before = runs.get(key);
        State state = before == null ? State.VANISHED : before.state();
        return put(new Run<>(key, content, state, agent == null ? null : agent.vanished(), pair.modRevision()));
    }

    private boolean put(Run<T> run) {
        String key = run.key();
        Run<T> before = runs.get(key);
        if (before != null && run.with(run.state(), before.revision()).equals(before)) {
            return false;
        }
        boolean wasFull = budget.hasEvicted();
        runs.put(key, run);
        List<String> evicted = budget.put(key, RUN_BYTES + Footprint.of(key) + bytes.applyAsLong(run.content()));
        evicted.forEach(runs::remove);
        return before != null || !wasFull || !evicted.equals(List.of(key));
    }

    /** Returns all runs. The last one of an agent precedes its others. */
    Collection<Run<T>> all() {
        return runs.descendingMap().values();
    }

    Stream<Run<T>> listed(long nowMs) {
        return all().stream().filter(run -> run.isListed(nowMs));
    }

    KeyBudget budget() {
        return budget;
    }
}
