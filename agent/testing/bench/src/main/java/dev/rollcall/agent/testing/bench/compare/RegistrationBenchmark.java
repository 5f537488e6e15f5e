package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.testing.bench.load.WatchCall;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/**
 * Time from registering an instance at one member until another member reports it. As an agent does, the benchmark requests a lease and
 * puts the record under it. The other member reports it in a watch, or in Rollcall's lookup as an event stream.
 */
final class RegistrationBenchmark implements Benchmark {
    static final String NAME = "visible";

    private static final int WARM_UP = 8_000;
    private static final int PER_ROUND = 200;
    private static final double MAX_RATIO = 1.2;
    private static final int TIMEOUT_MS = 30_000;
    private static final String ID = "i-1";
    private static final int TTL_S = 60;

    private int services;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        int rounds = context.options().rounds;
        Goal[] goals = {Goal.atMost(Metric.P50, MAX_RATIO), Goal.atMost(Metric.P99, MAX_RATIO)};
        Row watches = context.addRow("register at one member to visible in a watch at another", rounds, goals);
        Row lookups = context.addRow("register at one member to visible through another's lookup", rounds, goals);
        lookups.addRemark("etcd has no lookup; its side is that of the watch");
        context.withBothClusters(both -> {
            int warmUp = (int) Math.max(1, Math.min(WARM_UP, context.options().warmUp));
            both.inTurn(0, cluster -> {
                register(cluster, false, warmUp);
                if (cluster.product().isRollcall()) {
                    register(cluster, true, warmUp);
                }
            });
            for (int round = 1; round <= rounds; round++) {
                both.inTurn(round, cluster -> {
                    Percentiles watched = register(cluster, false, PER_ROUND);
                    add(context, cluster.product(), "a watch", watched, watches);
                    Percentiles lookedUp =
                            cluster.product().isRollcall() ? register(cluster, true, PER_ROUND) : watched;
                    add(context, cluster.product(), "a lookup", lookedUp, lookups);
                });
            }
        });
    }

    private static void add(BenchmarkContext context, Product product, String seenBy, Percentiles ms, Row row) {
        row.add(product, Metric.P50, ms.p50());
        row.add(product, Metric.P99, ms.p99());
        context.log(
                "%d node(s), %s, by %-8s %-8s  p50 %.2f, p99 %.2f ms",
                context.nodes(), NAME, seenBy, product, ms.p50(), ms.p99());
    }

    /** Registers one instance each of new services. Returns the times in milliseconds. */
    private Percentiles register(Cluster cluster, boolean lookup, int count) throws InterruptedException {
        int leader = cluster.leader();
        // With three members or more, neither of the two is the leader.
        GrpcChannel writer = cluster.connect((leader + 1) % cluster.size());
        int reader = (leader + cluster.size() - 1) % cluster.size();
        GrpcChannel watcher = cluster.connect(reader);
        StoreEndpoint endpoint = cluster.endpoints().get(reader);
        try {
            return Percentiles.of(count, () -> {
                String service = "bench-" + services++;
                return lookup ? untilLookup(endpoint, writer, service) : untilWatch(watcher, writer, service);
            });
        } catch (IOException e) {
            throw new CommandException("a lookup of " + cluster.product() + " failed: " + e.getMessage());
        } finally {
            writer.close();
            watcher.close();
        }
    }

    private static long untilWatch(GrpcChannel watcher, GrpcChannel writer, String service)
            throws InterruptedException {
        ByteString key = ByteString.copyFromUtf8(InstanceRecord.instanceKey(service, ID));
        CompletableFuture<Long> seenNanos = new CompletableFuture<>();
        try (WatchCall watch =
                new WatchCall(watcher, key, ByteString.EMPTY, event -> seenNanos.complete(System.nanoTime()))) {
            watch.awaitCreated();
            PutRequest.Builder put = record(service);
            long startNanos = System.nanoTime();
            CompletableFuture<PutResponse> response = register(writer, put);
            long nanos = Calls.await(seenNanos) - startNanos;
            Calls.await(response);
            return nanos;
        }
    }

    private static long untilLookup(StoreEndpoint reader, GrpcChannel writer, String service)
            throws IOException, InterruptedException {
        try (Socket socket = new Socket(reader.host(), reader.port())) {
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setTcpNoDelay(true);
            String request = "GET /v1/services/" + service + " HTTP/1.1\r\nHost: " + reader
                    + "\r\nAccept: text/event-stream\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            BufferedReader events =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            awaitLine(events, "data:");
            PutRequest.Builder put = record(service);
            long startNanos = System.nanoTime();
            CompletableFuture<PutResponse> response = register(writer, put);
            awaitLine(events, "\"id\":\"" + ID + "\"");
            long nanos = System.nanoTime() - startNanos;
            Calls.await(response);
            return nanos;
        }
    }

    private static void awaitLine(BufferedReader events, String part) throws IOException {
        for (String line = events.readLine(); line != null; line = events.readLine()) {
            if (line.contains(part)) {
                return;
            }
        }
        throw new IOException("the server ended the event stream");
    }

    private static PutRequest.Builder record(String service) {
        return InstanceRecords.put(InstanceRecords.instance(service, ID, 1)).toBuilder();
    }

    private static CompletableFuture<PutResponse> register(GrpcChannel writer, PutRequest.Builder put)
            throws InterruptedException {
        long lease = Calls.await(Calls.grant(writer, TTL_S));
        return Calls.put(writer, put.setLease(lease).build());
    }
}
