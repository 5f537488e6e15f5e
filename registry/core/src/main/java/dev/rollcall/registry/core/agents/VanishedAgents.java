package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.agents.AgentRuns.Run;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the keys of all agents while this one is elected. When the lease of an agent has expired, it adds the time to its
 * record, and deletes that after an hour, or when the agent runs again. It also runs the {@link UserCount}. Thread-safe.
 */
public final class VanishedAgents {
    /** Maximum number of vanished agents of one user that stay listed. */
    private static final int MAX_VANISHED = 10_000;

    private static final long SWEEP_MS = 60_000;

    /** Agents that have lost their lease in an outage get some time to return without a write for each. */
    private static final long DELAY_MS = 1_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final long maxBytes;
    private final UserCount users;

    /** Each has the revision of its record, which may be invalid. */
    private volatile AgentRuns<Long> runs;

    private @Nullable KeyMirror mirror;
    private long timer = -1;
    private boolean due;
    private boolean listing;
    private boolean sweeping;
    private volatile int alive;
    private volatile int vanished;

    /** @param maxBytes limit of the memory; above it, agents of the largest user are not followed */
    public VanishedAgents(EventLoop loop, KeyValue store, long maxBytes) {
        this.loop = loop;
        this.store = store;
        this.maxBytes = maxBytes;
        this.runs = noRuns(maxBytes);
        this.users = new UserCount(loop, store);
    }

    private static AgentRuns<Long> noRuns(long maxBytes) {
        return new AgentRuns<>(new KeyBudget(maxBytes), (pair, agent) -> pair.modRevision(), revision -> 0);
    }

    public void start() {
        loop.run(() -> {
            close();
            mirror = KeyMirror.ofRange(loop, store, AgentRecord.PREFIX, this::apply, Listed::new);
            mirror.start();
        });
    }

    public void stop() {
        loop.run(this::close);
    }

    /** Returns the number of agents with a lease; 0 unless this agent is elected. */
    public int alive() {
        return alive;
    }

    /** Returns the number of agents that have vanished in the last hour; 0 unless this agent is elected. */
    public int vanished() {
        return vanished;
    }

    private void close() {
        if (mirror != null) {
            mirror.close();
            mirror = null;
        }
        clear();
        users.stop();
        alive = 0;
        vanished = 0;
    }

    private void clear() {
        loop.cancel(timer);
        due = false;
        runs = noRuns(maxBytes);
    }

    /** No sweep runs during a list, which may end a page between the two keys of an agent. */
    private final class Listed implements KeyMirror.Load {
        Listed() {
            clear();
            listing = true;
        }

        @Override
        public void add(List<Change> page) {
            page.forEach(runs::apply);
        }

        @Override
        public void complete(long revision) {
            listing = false;
            sweepSoon();
        }
    }

    private void apply(long revision, List<Change> changes) {
        changes.forEach(runs::apply);
        sweepSoon();
    }

    private void sweepSoon() {
        if (!due) {
            due = true;
            loop.cancel(timer);
            timer = loop.after(DELAY_MS, this::sweep);
        }
    }

    private void sweep() {
        boolean changed = due;
        due = false;
        if (listing || mirror == null) {
            return;
        }
        Set<String> running = runs.all().stream()
                .filter(Run::isAlive)
                .map(run -> AgentRecord.agentOf(run.key()))
                .collect(Collectors.toSet());
        Map<String, Set<String>> byUser = new HashMap<>();
        Deque<Supplier<Future<?>>> writes = new ArrayDeque<>();
        for (Run<Long> run : runs.all()) {
            if (run.isAlive()) {
                continue;
            }
            String key = run.key();
            String agent = AgentRecord.agentOf(key);
            Set<String> listed = byUser.computeIfAbsent(KeyBudget.ownerOf(key), user -> new HashSet<>());
            boolean ended = !run.isListed(loop.currentTimeMillis());
            if (ended || running.contains(agent) || listed.size() >= MAX_VANISHED || !listed.add(agent)) {
                writes.add(() -> writeIfVanished(key, run.content(), new Delete(key)));
            } else if (run.vanished() == null) {
                writes.add(() -> stamp(key));
            }
        }
        alive = running.size();
        if (changed) {
            users.changed(alive);
        }
        vanished = byUser.values().stream().mapToInt(Set::size).sum();
        timer = loop.after(SWEEP_MS, runs.budget().hasSpaceAgain() ? mirror::start : this::sweep);
        if (!sweeping) {
            sweeping = true;
            writeNext(writes);
        }
    }

    /** One write at a time. Each causes an event, and so another sweep. */
    private void writeNext(Deque<Supplier<Future<?>>> writes) {
        if (writes.isEmpty() || mirror == null) {
            sweeping = false;
            return;
        }
        loop.timed(writes.remove().get()).onComplete(result -> {
            // The store can refuse the keys of one user, and accept those of the others.
            if (result.failed() && !(result.cause() instanceof KeyValueException refused && refused.isFull())) {
                writes.clear();
            }
            writeNext(writes);
        });
    }

    private Future<?> stamp(String key) {
        String time = Instant.ofEpochMilli(loop.currentTimeMillis()).toString();
        return store.txn(List.of(), List.of(new Get(key)), List.of()).compose(read -> {
            Pair pair = read.found().isEmpty() ? null : read.found().get(0);
            AgentRecord agent = pair == null ? null : AgentRecord.decode(pair.value());
            if (pair == null || (agent != null && agent.vanished() != null)) {
                return Future.succeededFuture();
            }
            if (agent == null) {
                return writeIfVanished(key, pair.modRevision(), new Delete(key));
            }
            String stamped = new JsonObject(pair.value()).put("vanished", time).encode();
            return writeIfVanished(key, pair.modRevision(), new Put(key, stamped, 0));
        });
    }

    private Future<KeyValue.TxnResult> writeIfVanished(String key, long revision, Op write) {
        List<Compare> unchanged = List.of(new Compare(key, revision), new Compare(key + AgentRecord.ALIVE, 0));
        return store.txn(unchanged, List.of(write), List.of());
    }

    /** Returns the estimated memory of the agents that are followed. Any thread. */
    public long heapBytes() {
        return runs.budget().bytes();
    }
}
