package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.testing.bench.load.RenewedLeases;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures whether three voters carry a large registry. It writes the keys and renews the leases as the agents of its hosts would. */
@Command(
        name = "registry",
        description = "Measures three voters with many instances under leases, some of which change each second.",
        footer = {"", "Example: rollcall bench registry --instances 100000 --seconds 60"})
public final class RegistryBenchmark extends ServersCommand {
    private static final int VOTERS = 3;
    private static final int CONNECTIONS = 12;
    private static final int INSTANCES_PER_SERVICE = 30;

    /** A prime, so that consecutive changes are far apart. */
    private static final long STRIDE = 7_919;

    @Option(names = "--instances", paramLabel = "N", description = "instances" + DEFAULT)
    private int instances = 300_000;

    @Option(names = "--per-lease", paramLabel = "N", description = "instances of a host, which share a lease" + DEFAULT)
    private int perLease = 10;

    @Option(names = "--ttl", paramLabel = "SECONDS", description = "TTL of the leases" + DEFAULT)
    private int ttlSeconds = ServiceDefinition.DEFAULT_TTL_SECONDS;

    @Option(names = "--rate", paramLabel = "N", description = "changes of status per second" + DEFAULT)
    private int rate = 200;

    @Option(names = "--seconds", paramLabel = "N", description = "duration of the changes" + DEFAULT)
    private int seconds = 600;

    @Override
    void validate() {
        requireRange("--instances", instances, 5_000_000);
        requireRange("--per-lease", perLease, 1_000);
        requireRange("--ttl", ttlSeconds, 2, 3_600);
        requireRange("--rate", rate, 2_000);
        requireRange("--seconds", seconds, 3_600);
    }

    @Override
    void run(Path launcher, Path directory) throws InterruptedException {
        try (Cluster voters = new Cluster(launcher, VOTERS, directory)) {
            voters.start();
            List<GrpcChannel> channels = IntStream.range(0, CONNECTIONS)
                    .mapToObj(i -> voters.connect(i % VOTERS))
                    .toList();
            List<RenewedLeases> renewers = channels.stream()
                    .map(channel -> new RenewedLeases(channel, ttlSeconds))
                    .toList();
            List<Long> leases = Calls.all(
                    (instances + perLease - 1) / perLease,
                    i -> renewers.get(i % CONNECTIONS).grant());
            Hosts hosts = new Hosts(voters, channels, leases);
            addLine(
                    "| %,d instances, %,d leases | s | Elections | Expired leases | Failed writes | Longest local read, ms | Cores of all voters | MB of a voter |",
                    instances, leases.size());
            addLine("|---|---|---|---|---|---|---|---|");
            hosts.measure("registration", Hosts::register);
            hosts.measure(rate + " changes per s", Hosts::change);
        }
    }

    /** Two tags, three metadata pairs and a check. The instances of a host belong to different services. */
    private ServiceInstance instance(int number, Status status) {
        int host = number / perLease;
        int service = number % Math.max(1, instances / INSTANCES_PER_SERVICE);
        String address = InstanceRecords.address(host);
        return ServiceInstance.builder("service-" + service, "instance-" + number, new AgentIdentity("host-" + host, 1))
                .address(address, 8_000 + number % perLease)
                .status(status)
                .ttlSeconds(ttlSeconds)
                .zone("zone-" + host % 3)
                .tags(List.of("http", "v" + service % 10))
                .meta(Map.of("team", "team-" + service % 100, "version", "1." + service, "rack", "r" + host % 10))
                .details(new InstanceDetails(
                        "",
                        List.of(new CheckSummary("health", "", "http", status)),
                        ServiceAttributes.NONE,
                        address,
                        InstanceUsers.NONE,
                        InstanceOverride.NONE,
                        InstanceOrigin.AGENT,
                        ""))
                .build();
    }

    private final class Hosts {
        private final Cluster voters;
        private final List<GrpcChannel> channels;
        private final List<Long> leases;
        private final AtomicLong failed = new AtomicLong();

        Hosts(Cluster voters, List<GrpcChannel> channels, List<Long> leases) {
            this.voters = voters;
            this.channels = channels;
            this.leases = leases;
        }

        void measure(String what, BenchmarkContext.Step<Hosts> phase) throws InterruptedException {
            log(what);
            try (StallProbe probe = new StallProbe(voters)) {
                long startNanos = System.nanoTime();
                double cpuUs = voters.cpuUs();
                phase.run(this);
                double elapsedUs = (System.nanoTime() - startNanos) / 1e3;
                addLine(
                        "| %s | %.0f | %d | %d | %d | %.0f | %.2f | %.0f |",
                        what,
                        elapsedUs / 1e6,
                        probe.elections(),
                        expired(),
                        failed.getAndSet(0),
                        probe.longestMs(),
                        (voters.cpuUs() - cpuUs) / elapsedUs,
                        voters.residentMb());
            }
        }

        private int expired() throws InterruptedException {
            Set<Long> missing = new HashSet<>(leases);
            Calls.await(Calls.start(
                            channels.get(0),
                            EtcdMethod.LEASE_LEASES,
                            LeaseLeasesRequest.getDefaultInstance(),
                            LeaseLeasesResponse.parser()))
                    .getLeasesList()
                    .forEach(lease -> missing.remove(lease.getID()));
            return missing.size();
        }

        void register() throws InterruptedException {
            var unused = Calls.all(instances, number -> write(number, Status.PASSING));
        }

        /** An instance fails, and passes again about a second later. */
        void change() throws InterruptedException {
            long startNanos = System.nanoTime();
            var unused = Calls.all(seconds * rate, change -> {
                LockSupport.parkNanos(startNanos + TimeUnit.SECONDS.toNanos(change) / rate - System.nanoTime());
                boolean fails = change % 2 == 0;
                int number = Math.floorMod((change / 2 - (fails ? 0 : rate / 2)) * STRIDE, instances);
                return write(number, fails ? Status.CRITICAL : Status.PASSING);
            });
        }

        private CompletableFuture<Long> write(int number, Status status) {
            TxnRequest txn = InstanceRecords.txn(instance(number, status), leases.get(number / perLease));
            return Calls.start(channels.get(number % CONNECTIONS), EtcdMethod.TXN, txn, TxnResponse.parser())
                    .handle((response, failure) -> failed.addAndGet(failure == null ? 0 : 1));
        }
    }
}
