package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Time from the loss of the leader until another member acknowledges a put that began after it. The leader is killed, or paused: its
 * connections then stay open without a response, as if the network of its machine had failed.
 */
record FailoverBenchmark(boolean silent) implements Benchmark {
    static final String KILLED = "leader-killed";
    static final String SILENT = "leader-silent";

    private static final int TIMEOUT_S = 120;
    private static final int SETTLE_MS = 2_000;
    private static final Poll POLL = new Poll(TIMEOUT_S, 50);
    private static final int PUT_INTERVAL_MS = 5;
    /** Puts continue while the members are compared, so that their applied indexes differ. */
    private static final long MAX_LAG_ENTRIES = 50;

    private static final double NANOS_PER_MS = 1e6;
    private static final PutRequest PUT = PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("write"))
            .setValue(ByteString.copyFrom(new byte[CompareOptions.VALUE_BYTES]))
            .build();

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        int trials = context.options().trials;
        String what = (silent ? "leader's machine silent" : "kill -9 of the leader") + " to next acknowledged put";
        Row row = context.addRow(what, trials, Goal.atMost(Metric.TIME_MS, silent ? 1 : 0.4));
        row.addRemark("medians of " + trials + " trials; default timeouts on both");
        context.withBothClusters(both -> {
            for (int trial = 1; trial <= trials; trial++) {
                int number = trial;
                both.inTurn(trial, cluster -> {
                    POLL.until(() -> isHealthy(cluster), () -> cluster.product() + " has not recovered");
                    double ms = measure(cluster) / NANOS_PER_MS;
                    row.add(cluster.product(), Metric.TIME_MS, ms);
                    context.log(
                            "trial %d, %d node(s), %s, %-8s  next write after %,.0f ms",
                            number, context.nodes(), silent ? SILENT : KILLED, cluster.product(), ms);
                });
            }
        });
    }

    /** Stops the leader, measures the time without a successful put in nanoseconds, and brings the leader back. */
    private long measure(Cluster cluster) throws InterruptedException {
        int position = cluster.leader();
        ServerProcess leader = cluster.member(position);
        // Acknowledged puts, as the time of their start and of their response.
        BlockingQueue<long[]> acknowledged = new LinkedBlockingQueue<>();
        List<GrpcChannel> others = new ArrayList<>();
        List<Future<?>> timers = new ArrayList<>();
        for (int i = 0; i < cluster.size(); i++) {
            if (i != position) {
                GrpcChannel channel = cluster.connect(i);
                others.add(channel);
                Runnable put = () -> put(channel, acknowledged);
                timers.add(channel.eventLoop().scheduleAtFixedRate(put, 0, PUT_INTERVAL_MS, TimeUnit.MILLISECONDS));
            }
        }
        long downNanos;
        try {
            long unused = awaitPut(cluster, acknowledged, System.nanoTime());
            TimeUnit.MILLISECONDS.sleep(SETTLE_MS);
            if (silent) {
                leader.pause();
            } else {
                leader.kill();
            }
            long lostNanos = System.nanoTime();
            downNanos = awaitPut(cluster, acknowledged, lostNanos) - lostNanos;
        } finally {
            timers.forEach(timer -> timer.cancel(false));
            others.forEach(GrpcChannel::close);
        }
        if (silent) {
            leader.resume();
        } else {
            leader.awaitExit();
            leader.start();
            cluster.awaitReady(position);
        }
        return downNanos;
    }

    private static void put(GrpcChannel channel, BlockingQueue<long[]> acknowledged) {
        long startNanos = System.nanoTime();
        var unused =
                Calls.put(channel, PUT).thenRun(() -> acknowledged.add(new long[] {startNanos, System.nanoTime()}));
    }

    /** Returns when the first put was acknowledged that started after {@code sinceNanos}. */
    private static long awaitPut(Cluster cluster, BlockingQueue<long[]> acknowledged, long sinceNanos)
            throws InterruptedException {
        while (true) {
            long[] put = acknowledged.poll(TIMEOUT_S, TimeUnit.SECONDS);
            if (put == null) {
                throw new CommandException(cluster.product() + " has not acknowledged a put for " + TIMEOUT_S + " s");
            }
            if (put[0] >= sinceNanos) {
                return put[1];
            }
        }
    }

    /** Whether all members have the same leader and nearly the same applied index. */
    private static boolean isHealthy(Cluster cluster) throws InterruptedException {
        cluster.requireAlive();
        List<StatusResponse> members = new ArrayList<>();
        for (int i = 0; i < cluster.size(); i++) {
            try {
                members.add(cluster.status(i));
            } catch (CommandException notReady) {
                return false;
            }
        }
        long leader = members.get(0).getLeader();
        var applied =
                members.stream().mapToLong(StatusResponse::getRaftAppliedIndex).summaryStatistics();
        return leader != 0
                && members.stream().allMatch(member -> member.getLeader() == leader)
                && applied.getMax() - applied.getMin() <= MAX_LAG_ENTRIES;
    }
}
