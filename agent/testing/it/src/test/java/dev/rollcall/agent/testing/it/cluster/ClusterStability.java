package dev.rollcall.agent.testing.it.cluster;

import dev.rollcall.agent.testing.it.ProxiedCluster;
import dev.rollcall.agent.testing.it.ProxiedCluster.View;
import dev.rollcall.agent.testing.it.Writers;
import dev.rollcall.client.fixture.Await;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a cluster is stable: for several election timeouts there is one leader, terms do not change, and the leader
 * and all members connected to it acknowledge writes. A cluster with repeated elections never becomes stable.
 */
final class ClusterStability {
    /** More than two maximum election timeouts: any member that would start an election does so within this time. */
    private static final long WINDOW_MS = 5 * ProxiedCluster.ELECTION_MS;

    private static final long BRIEF_WINDOW_MS = 3 * ProxiedCluster.ELECTION_MS;
    private static final long SAMPLE_MS = 100;
    private static final long WRITES_MIN = 5;
    private static final int HISTORY_MAX = 30;

    private final ProxiedCluster cluster;
    private final Writers writers;
    private final long windowMs;
    private @Nullable Window window;
    private long lastSample = System.nanoTime();
    private final Deque<String> history = new ArrayDeque<>();
    private String lastSeen = "";
    private int restarts;

    private record Window(long began, Map<Integer, Long> terms, int leader, Set<Integer> served, long[] writes) {}

    /**
     * The stable state.
     *
     * @param served the leader and all members connected to it
     */
    record StableState(int leader, long term, Set<Integer> served) {}

    private ClusterStability(ProxiedCluster cluster, Writers writers, long windowMs) {
        this.cluster = cluster;
        this.writers = writers;
        this.windowMs = windowMs;
    }

    /**
     * Waits until the cluster has been stable for several election timeouts.
     *
     * @param what the scenario, for the report
     */
    static StableState await(String what, ProxiedCluster cluster, Writers writers) {
        return new ClusterStability(cluster, writers, WINDOW_MS).await(what);
    }

    /** Waits until the cluster has been stable for more than the maximum election timeout. */
    static StableState awaitBriefly(String what, ProxiedCluster cluster, Writers writers) {
        return new ClusterStability(cluster, writers, BRIEF_WINDOW_MS).await(what);
    }

    /** Waits only until there is a leader and all members connected to it serve requests. */
    static StableState awaitService(String what, ProxiedCluster cluster, Writers writers) {
        return new ClusterStability(cluster, writers, 0).await(what);
    }

    private StableState await(String what) {
        long began = System.nanoTime();
        try {
            Await.until("a stable leader, constant terms and successful writes: " + what, this::observe);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; last states:\n" + String.join("\n", history), e);
        }
        Window stable = window;
        if (stable == null) {
            throw new IllegalStateException("stable without a window");
        }
        long term = stable.terms().getOrDefault(stable.leader(), 0L);
        System.out.printf(
                "%s: leader n%d, term %d, serving %s; stable after %d ms and %d changes%n",
                what,
                stable.leader(),
                term,
                stable.served(),
                TimeUnit.NANOSECONDS.toMillis(stable.began() - began),
                restarts);
        return new StableState(stable.leader(), term, stable.served());
    }

    private boolean observe() throws Exception {
        long now = System.nanoTime();
        if (now - lastSample < TimeUnit.MILLISECONDS.toNanos(SAMPLE_MS)) {
            return false;
        }
        lastSample = now;
        Window seen = sample(now);
        Window since = window;
        if (seen == null || since == null || !seen.terms().equals(since.terms()) || seen.leader() != since.leader()) {
            restarts += since == null ? 0 : 1;
            window = seen;
            return false;
        }
        boolean wrote = seen.served().stream().allMatch(i -> seen.writes()[i] - since.writes()[i] >= WRITES_MIN);
        return wrote && now - since.began() >= TimeUnit.MILLISECONDS.toNanos(windowMs);
    }

    /** Records state changes for the error message. */
    private void addToHistory(Map<Integer, View> views) {
        String seen = views.toString();
        if (!seen.equals(lastSeen)) {
            lastSeen = seen;
            history.add(seen);
            if (history.size() > HISTORY_MAX) {
                history.remove();
            }
        }
    }

    /** Null if there is no leader, or a member connected to the leader does not know it. */
    private @Nullable Window sample(long now) throws Exception {
        Map<Integer, View> views = cluster.views();
        addToHistory(views);
        Map<Integer, Long> terms = new TreeMap<>();
        int leader = -1;
        for (Map.Entry<Integer, View> view : views.entrySet()) {
            long term = view.getValue().term();
            terms.put(view.getKey(), term);
            // A partitioned leader may consider itself leader for an election timeout; the higher term is current.
            if (view.getValue().leader() == view.getKey() && term > terms.getOrDefault(leader, 0L)) {
                leader = view.getKey();
            }
        }
        if (leader < 0) {
            return null;
        }
        Set<Integer> served = new TreeSet<>();
        for (int i : views.keySet()) {
            if (cluster.connected(i, leader)) {
                served.add(i);
            }
        }
        View leaderView = views.get(leader);
        if (!served.stream().allMatch(i -> Objects.equals(views.get(i), leaderView))) {
            return null;
        }
        long[] writes = new long[cluster.size()];
        for (int i = 0; i < writes.length; i++) {
            writes[i] = writers.acknowledgedBy(i);
        }
        return new Window(now, terms, leader, served, writes);
    }
}
