package dev.rollcall.agent.store.sim;

import dev.rollcall.raft.sim.Timeline;
import dev.rollcall.storage.apply.MemoryStateFile;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * One cluster of whole members with its clients and faults, all determined by a seed. Times are microseconds since its start. With
 * a negative seed, the cluster has an authority, and its clients are hosts that join it.
 */
final class Simulation {
    static final long SECOND = 1_000_000;

    private static final long FAULTS_END = 30 * SECOND;

    /** From now on, no call may time out. */
    static final long RECOVERED = FAULTS_END + 8 * SECOND;

    private static final long CLIENTS_END = RECOVERED + SECOND;
    private static final long LEASES_END = CLIENTS_END + 6 * SECOND;
    private static final int SHOWN_LINES = 60;

    final Timeline timeline = new Timeline();
    final Journal journal = new Journal(timeline);
    final List<SimHost> hosts = new ArrayList<>();
    final List<MemoryStateFile> snapshots = new ArrayList<>();
    final SimNetwork network = new SimNetwork(this);
    final Calls calls = new Calls(this);
    final CommittedHistory history = new CommittedHistory(this);
    final Linearizability linearizability = new Linearizability(history, journal);
    final LeaseChecks leases = new LeaseChecks(this);
    final Audit audit = new Audit(this);
    final EnrolledKeys enrolled = new EnrolledKeys(this);
    final boolean secure;
    final SplittableRandom random;
    final List<MemberRow> founders;
    final boolean drifts;
    final int heartbeatTicks;

    private final long seed;

    Simulation(long seed) {
        this.seed = seed;
        this.secure = seed < 0;
        this.random = new SplittableRandom(seed);
        this.drifts = oneIn(2);
        this.heartbeatTicks = oneIn(2) ? 10 : 3;
        this.founders = LongStream.rangeClosed(1, anyOf(List.of(1, 2, 3, 3, 3, 3, 3, 5)))
                .mapToObj(id -> new MemberRow(
                        id,
                        "n" + id,
                        MemberRole.VOTER,
                        List.of("http://n" + id + ":2380"),
                        secure ? List.of("https://n" + id + ":2379") : List.of()))
                .toList();
    }

    /** @throws AssertionError at the first violation, with the history that has led to it */
    Journal run() {
        try {
            play();
            return journal;
        } catch (RuntimeException | AssertionError e) {
            AssertionError first = journal.fail(e.toString(), e);
            throw new AssertionError(
                    first.getMessage() + "\nseed " + seed + ", at " + Journal.time(timeline.now())
                            + "; for its whole history, run MemberSimulatorTest#newSeeds with -Dsim.seed=" + seed + "\n"
                            + journal.excerpt(SHOWN_LINES),
                    first);
        }
    }

    private void play() {
        new Operator(this).start();
        new Faults(this).runUntil(FAULTS_END);
        audit.repeat();
        if (secure) {
            playHosts();
        } else {
            playClients();
        }
        calls.checkAllEnded();
        audit.checkAtRest();
    }

    private void playHosts() {
        new HostOperator(this).found();
        runUntil(LEASES_END + SECOND);
        enrolled.checkAtRest();
    }

    private void playClients() {
        int maxPause = anyOf(List.of(10_000, 40_000, 40_000, 100_000, 100_000, 400_000));
        for (int number = 2 + random.nextInt(8); number > 0; number--) {
            new KeyClient(this, "keys-" + number, maxPause).next();
        }
        LockClient.Ledger ledger = new LockClient.Ledger();
        IntStream.rangeClosed(1, 4).forEach(number -> new LockClient(this, "lock-" + number, ledger).grant());
        List<WatchClient> watchers = List.of(new WatchClient(this, "watch-1"), new WatchClient(this, "watch-2"));
        watchers.forEach(WatchClient::next);

        runUntil(LEASES_END);
        watchers.forEach(WatchClient::checkAndClose);
        runUntil(LEASES_END + SECOND);
    }

    private void runUntil(long end) {
        while (timeline.now() < end) {
            timeline.runUntil(timeline.now() + 10_000);
            journal.throwViolation();
        }
    }

    boolean hasFaults() {
        return timeline.now() < FAULTS_END;
    }

    boolean hasClients() {
        return timeline.now() < CLIENTS_END;
    }

    @Nullable
    SimHost host(long id) {
        for (SimHost host : hosts) {
            if (host.id == id) {
                return host;
            }
        }
        return null;
    }

    SimHost leaderOrAny() {
        List<SimHost> leaders =
                hosts.stream().filter(host -> host.member.leads()).toList();
        return anyOf(leaders.isEmpty() ? hosts : leaders);
    }

    /** Returns a revision near the compacted or the newest one, where the defects are. */
    long someRevision() {
        return Math.max(
                1,
                oneIn(2)
                        ? history.model.compacted + random.nextInt(-1, 2)
                        : history.model.revision() + 2 - random.nextInt(oneIn(2) ? 5 : 50));
    }

    boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
