package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.register.external.ExternalChecker;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Agents on one store, each with a manual clock of its own, so that it can be paused or killed. Probes are simulated. */
public final class ManualCluster implements AutoCloseable {
    private static final Duration STEP = Duration.ofMillis(100);

    private final Vertx vertx = Vertx.vertx();
    private final Path directory;
    private final List<Agent> running = new ArrayList<>();

    private ManualLoop current = new ManualLoop(vertx, 1_000_000_000_000L);
    private long nowMs = current.currentTimeMillis();
    private int runs;

    public final InMemoryKeyValue store = new InMemoryKeyValue(vertx, () -> current::run);
    public final StoreWriter writer = (conditions, operations) -> store.txn(conditions, operations, List.of());

    /** What each probe finds. */
    public CheckResult probeResult = new CheckResult(Outcome.PASS, "connected");

    /** What the probes of checks with a tag find instead. */
    public Outcome tagOutcome = Outcome.PASS;

    /** Replaces the probes that belong to no check; null if they find the same. */
    @Nullable
    Probe portProbe;
    /** Whether a port is that of a proxy whose process is gone. */
    boolean proxyAccepts;
    /** Whether a process sends a banner, and counts each connection that ends after it, as MySQL does. */
    boolean speaksFirst;

    int failedLogins;

    /** Of the agents that start from now on. */
    Duration drainDelay = Duration.ZERO;

    String datacenter = "";

    /** The time between reading the saved services and starting them. */
    Duration recovery = Duration.ZERO;

    public ManualCluster(Path directory) {
        this.directory = directory;
    }

    /** One run of an agent. */
    public final class Agent {
        public final ManualLoop clock = new ManualLoop(vertx, nowMs);
        public final EventLoop loop = clock;
        public final Path files = directory.resolve("run" + runs++);
        public final EndpointTable table;
        public final LocalServices services;
        public final InstanceRequests requests;
        public final ExternalServices external;
        public final ExternalChecker checker;
        public final Presence presence;
        public int probes;

        private Agent(String name, List<ServiceDefinition> configured, @Nullable Agent earlier) throws IOException {
            Files.createDirectories(files);
            if (earlier != null) {
                try (Stream<Path> saved = Files.list(earlier.files)) {
                    for (Path file : saved.toList()) {
                        Files.copy(file, files.resolve(file.getFileName()));
                    }
                }
            }
            Function<EventLoop, Probes> simulated = on -> new Probes(on, new VertxHosts()) {
                @Override
                public Probe ofPort(HostPort address, PortProtocol protocol) {
                    return () -> {
                        probes++;
                        if (protocol == PortProtocol.TCP && proxyAccepts) {
                            return Future.succeededFuture(new CheckResult(Outcome.DROPPED, "closed"));
                        }
                        if (protocol == PortProtocol.TCP && speaksFirst) {
                            failedLogins++;
                            return Future.succeededFuture(new CheckResult(Outcome.WARN, "banner"));
                        }
                        return portProbe == null ? Future.succeededFuture(probeResult) : portProbe.run();
                    };
                }

                @Override
                public Probe of(CheckDefinition check) {
                    return () -> {
                        probes++;

                        return Future.succeededFuture(
                                check.setsTag() ? new CheckResult(tagOutcome, "role") : probeResult);
                    };
                }
            };
            table = EndpointTable.of(Protection.ON, loop, store, simulated);
            services = Registry.create(
                            loop,
                            store,
                            simulated,
                            new AgentIdentity(name, nowMs),
                            table,
                            new LocalServicesOptions(configured, drainDelay, files.resolve("services.json"), false))
                    .services();
            requests = new InstanceRequests(loop, store, name, services.instances(), services.modes(), table.barrier());
            external = new ExternalServices(loop, store, table.all(), table.barrier());
            checker = new ExternalChecker(services.external(), external);
            presence = services.newPresence(
                    table.uses(), table::expireUses, new Presence.Self("", "eu-1", "7", () -> "client"));
            if (!datacenter.isEmpty()) {
                services.site().expect(datacenter, store);
            }
            if (!recovery.isZero()) {
                advance(recovery);
                clock.advance(recovery);
            }
            table.start();
            services.start();
            services.setHostAddress("10.0.0." + name.length(), "");
        }

        /** Starts an operation, and lets the time pass until it has ended. */
        public <T> Future<T> call(Function<Agent, Future<T>> operation) {
            current = clock;
            Future<T> result = operation.apply(this);
            for (int steps = 0; !result.isComplete(); steps++) {
                assertTrue(steps < 300, "the operation does not end");
                advance(STEP);
            }
            return result;
        }

        public <T> T get(Function<Agent, Future<T>> operation) {
            return Await.value(call(operation));
        }

        /** Its timers run late if it is resumed; if not, this is a kill. */
        public void pause() {
            running.remove(this);
        }

        public void resume() {
            running.add(this);
        }
    }

    public Agent start(String name, ServiceDefinition... configured) throws IOException {
        return started(new Agent(name, List.of(configured), null));
    }

    /** Kills an agent, and starts one with a copy of its files after some time. */
    Agent restart(Agent earlier, String name, Duration down, ServiceDefinition... configured) throws IOException {
        earlier.pause();
        advance(down);
        return started(new Agent(name, List.of(configured), earlier));
    }

    private Agent started(Agent agent) {
        agent.resume();
        advance(Duration.ofSeconds(1));
        return agent;
    }

    public Instant now() {
        return Instant.ofEpochMilli(nowMs);
    }

    public void advance(Duration time) {
        for (long endMs = nowMs + time.toMillis(); nowMs < endMs; ) {
            nowMs += STEP.toMillis();
            for (Agent agent : running) {
                current = agent.clock;
                current.advance(Duration.ofMillis(nowMs - current.currentTimeMillis()));
            }
        }
    }

    public ServiceInstance stored(String service, String id) {
        String key = InstanceRecord.instanceKey(service, id);
        return InstanceRecord.decode(key, Objects.requireNonNull(store.get(key), key));
    }

    /** Returns the changed keys of each revision after one. */
    public List<String> changesAfter(long revision) {
        return store.commits().stream()
                .filter(commit -> commit.revision() > revision)
                .map(commit -> String.join(" ", commit.summary()))
                .toList();
    }

    @Override
    public void close() {
        Await.value(vertx.close());
    }
}
