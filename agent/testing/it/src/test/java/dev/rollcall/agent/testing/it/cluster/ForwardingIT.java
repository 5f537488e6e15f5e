package dev.rollcall.agent.testing.it.cluster;

import dev.rollcall.agent.store.peer.PeerProxy.Fate;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.ProxiedCluster;
import dev.rollcall.agent.testing.it.SingleAttemptWriters;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Interrupts leaders during forwarded writes. Every write must be applied at most once and according to its response. */
@LongTest
class ForwardingIT {
    private static final int WRITERS_EACH = 8;

    private static final int ROUNDS = Integer.getInteger("forwarding.rounds", 6);
    private static final int WRITES_BETWEEN = 300;

    private final long seed = TestBuild.SEED;
    private final Random random = new Random(seed);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    /** Kills and pauses leaders. Some writers use a client agent. */
    @Test
    void survivesKilledAndPausedLeaders() throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            List<String> urls =
                    IntStream.range(0, cluster.size()).mapToObj(cluster::url).toList();
            try (SingleAttemptWriters writers = new SingleAttemptWriters(urls, WRITERS_EACH)) {
                for (int round = 0; round < ROUNDS; round++) {
                    writers.awaitAcknowledged(WRITES_BETWEEN + random.nextInt(WRITES_BETWEEN));
                    int leader = leader(cluster);
                    if (random.nextBoolean()) {
                        cluster.agent(leader).kill();
                        writers.awaitAcknowledged(WRITES_BETWEEN);
                        cluster.agent(leader).start();
                    } else {
                        cluster.agent(leader).signal("STOP");
                        writers.awaitAcknowledged(WRITES_BETWEEN); // the other members elect a leader
                        cluster.agent(leader).signal("CONT");
                    }
                    cluster.awaitReady(leader);
                }
                writers.awaitAcknowledged(WRITES_BETWEEN);
                writers.verify();
            }
        } catch (Exception | AssertionError e) {
            throw new AssertionError("reproduce with -Dtest.seed=" + seed, e);
        }
    }

    /** Network faults between a leader and other members. */
    private enum NetworkFault {
        DROP_OUTGOING(Fate.DROP, true, false),
        DROP_INCOMING(Fate.DROP, false, true),
        DROP_ALL(Fate.DROP, true, true),
        /**
         * Delays messages to the leader, including forwarded writes, until it has lost leadership or the sender has timed
         * out.
         */
        DELAY_INCOMING(Fate.STALL, false, true),
        /** Delays messages from the leader. */
        DELAY_OUTGOING(Fate.STALL, true, false),
        RESET_ALL(Fate.RESET, true, true);

        private final Fate fate;
        private final boolean fromLeader;
        private final boolean toLeader;

        NetworkFault(Fate fate, boolean fromLeader, boolean toLeader) {
            this.fate = fate;
            this.fromLeader = fromLeader;
            this.toLeader = toLeader;
        }
    }

    /** Breaks the leader's connections to one or both followers. */
    @Test
    void survivesPartitionedLeaders() throws Exception {
        List<NetworkFault> faults = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            faults.addAll(List.of(NetworkFault.values()));
        }
        Collections.shuffle(faults, random);
        try (ProxiedCluster cluster = new ProxiedCluster(directory, 3)) {
            cluster.start();
            List<String> urls = IntStream.range(0, cluster.size())
                    .mapToObj(cluster::clientUrl)
                    .toList();
            Set<NetworkFault> seen = new HashSet<>();
            try (SingleAttemptWriters writers = new SingleAttemptWriters(urls, WRITERS_EACH)) {
                for (NetworkFault fault : faults) {
                    writers.awaitAcknowledged(WRITES_BETWEEN + random.nextInt(WRITES_BETWEEN));
                    int leader = leader(cluster);
                    // Affects both followers the first time and one of them the second time.
                    int spared = seen.add(fault) ? -1 : (leader + 1 + random.nextInt(2)) % 3;
                    cluster.set(
                            fault.fate,
                            (from, to) -> from != spared
                                    && to != spared
                                    && ((fault.fromLeader && from == leader) || (fault.toLeader && to == leader)));
                    writers.awaitAcknowledged(WRITES_BETWEEN);
                    long unknown = writers.unknownOutcomes();
                    // If the spared member wins an election, all members reach the leader again and no write fails.
                    Await.until(
                            "a write has an unknown outcome under " + fault + ", or the spared member leads",
                            () -> writers.unknownOutcomes() > unknown
                                    || (spared >= 0 && cluster.leaderReportedBy(spared) == spared));
                    cluster.heal();
                }
                writers.awaitAcknowledged(WRITES_BETWEEN);
                writers.verify();
            }
        } catch (Exception | AssertionError e) {
            throw new AssertionError("reproduce with -Dtest.seed=" + seed, e);
        }
    }

    private static int leader(TestCluster cluster) {
        int[] leader = {-1};
        Await.until("there is a leader", () -> {
            for (int at = 0; at < TestCluster.VOTERS; at++) {
                for (Object each : new JsonArray(cluster.get(at, "/v1/members").body())) {
                    JsonObject member = (JsonObject) each;
                    if (member.getBoolean("leader")) {
                        leader[0] = Integer.parseInt(member.getString("name").substring(1));
                        return true;
                    }
                }
            }
            return false;
        });
        return leader[0];
    }

    private static int leader(ProxiedCluster cluster) {
        int[] leader = {-1};
        Await.until("all members have the same leader", () -> {
            Set<ProxiedCluster.View> views = new HashSet<>(cluster.views().values());
            leader[0] = views.iterator().next().leader();
            return views.size() == 1 && leader[0] >= 0;
        });
        return leader[0];
    }
}
