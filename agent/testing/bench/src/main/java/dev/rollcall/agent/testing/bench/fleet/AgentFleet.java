package dev.rollcall.agent.testing.bench.fleet;

import dev.rollcall.agent.adapters.dns.DnsServer;
import dev.rollcall.agent.server.AgentRole;
import dev.rollcall.agent.server.ClientRole;
import dev.rollcall.agent.server.Discovery;
import dev.rollcall.agent.server.StatusProbes;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.server.log.Logging;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.RegistrationState;
import dev.rollcall.registry.core.table.EndpointListener;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.ConfigException;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs many client agents in one process, for {@code rollcall bench agents}. Each has its own connections to the members, lease,
 * instances and endpoint table, as if it ran on another host. They share the event loops, listen on no port, run no health
 * checks or probes, save no lists, and hold only the services that they use. Agent n has one instance of each of ten services, and uses ten others.
 *
 * <p>It executes one {@link Command} from each line of its input, and prints {@code NANOS LOST} when that is complete. {@code
 * NANOS} is the duration; {@code LOST} counts the lists that have lacked a healthy instance since the last command.
 */
public final class AgentFleet {
    /** Instances of an agent and of a service, and services that an agent uses. */
    private static final int GROUP = 10;

    /** A service that all agents use in addition. */
    private static final String COMMON = "common";

    private static final String CHANGE = "change";
    /** Agents that start, or replace their instances, at the same time. They share the processors. */
    private static final int PARALLEL = 16;

    private static final long WRITE_TIMEOUT_MS = 60_000;
    private static final long POLL_MS = 100;
    private static final int RECOVERY_SECONDS = 240;

    private final Vertx vertx = Vertx.vertx(
            new VertxOptions().setPreferNativeTransport(true).setAddressResolverOptions(HostResolver.vertxOptions()));
    private final int size;
    private final Registry[] agents;
    private final AtomicInteger lost = new AtomicInteger();
    private volatile CountDownLatch complete;
    private volatile CountDownLatch notified = new CountDownLatch(0);
    private volatile int release;
    private int changes;

    private enum Command {
        /** Starts all agents, until each has all instances of its services. */
        START,
        /** Changes an instance at its agent, until the agents that use its service know it. */
        CHANGE,
        /** The same for the service that all agents use. */
        COMMON,
        /** Waits until each agent is current again, for {@link #RECOVERY_SECONDS} at most. */
        RECOVER,
        /** Replaces each instance with one of another id, until each agent has the new ones only. */
        REDEPLOY
    }

    private AgentFleet(int size) {
        this.size = size;
        this.agents = new Registry[size];
        this.complete = new CountDownLatch(size * GROUP);
    }

    /** @param args the number of agents, the value of their {@code --join}, a directory for their data, and further flags */
    public static void main(String[] args) throws ConfigException, InterruptedException, IOException {
        // Logging replaces it.
        PrintStream out = System.out;
        HostResolver.shortenJvmCache();
        AgentConfig.Log log = config(args, 0).log();
        Logging.configure(log.outputs(), log.format(), log.level());
        AgentFleet fleet = new AgentFleet(Integer.parseInt(args[0]));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            long startNanos = System.nanoTime();
            switch (Command.valueOf(line)) {
                case START -> fleet.start(args);
                case CHANGE -> fleet.change(false);
                case COMMON -> fleet.change(true);
                case RECOVER -> fleet.recover(startNanos);
                case REDEPLOY -> fleet.redeploy();
            }
            out.println(System.nanoTime() - startNanos + " " + fleet.lost.getAndSet(0));
        }
        Runtime.getRuntime().halt(0);
    }

    private static AgentConfig config(String[] args, int number) throws ConfigException {
        String[] flags = {
            "--name=agent-" + number,
            "--join=" + args[1],
            "--data-dir=" + Path.of(args[2], "agent-" + number),
            "--hold-used-only",
            "--log-level=warn"
        };
        return ConfigLoader.load(
                Stream.concat(Stream.of(flags), Stream.of(args).skip(3)).toArray(String[]::new), Map.of());
    }

    private void start(String[] args) throws InterruptedException {
        // Each deployment uses the next event loop.
        forEachAgent(number -> vertx.deployVerticle((Deployable) context -> start(config(args, number), number)));
        complete.await();
    }

    private Future<?> start(AgentConfig config, int number) {
        Metrics metrics = new Metrics();
        AgentRole role = ClientRole.of(vertx, config);
        StatusProbes probes = new StatusProbes(vertx, ClientOptions.DEFAULT, connection -> connection);
        DnsServer dns = new DnsServer(config.discovery().dns(), metrics);
        Discovery discovery = new Discovery(vertx, config, metrics, dns, List.of(), role, probes, Long.MAX_VALUE);
        role.start();
        discovery.start();

        Registry agent = discovery.registry();
        agents[number] = agent;
        return agent.table().status().ready().compose(ready -> {
            // An outage makes agents do both on the processors of their own hosts. Here those are the voters'.
            agent.table().review().stopProbing();
            discovery.stopSavingLists();
            IntStream.range(0, GROUP)
                    .forEach(i -> agent.table().subscribe(service(number + size / 2, i), new Client()));
            agent.table().subscribe(COMMON, new Client());
            return forEachInstance(i -> register(number, instance(number, i, release)));
        });
    }

    private String service(int agent, int instance) {
        return "s" + (agent + instance) % size;
    }

    private ServiceDefinition.Builder instance(int agent, int instance, int version) {
        return ServiceDefinition.named(service(agent, instance))
                .id(id(instance, version))
                .address("127.1." + agent / 250 + "." + (1 + agent % 250))
                .port(10_000 + version * GROUP + instance)
                .withoutPortCheck();
    }

    private static String id(int instance, int version) {
        return "v" + version + "-" + instance;
    }

    private Future<?> register(int agent, ServiceDefinition.Builder instance) {
        ServiceDefinition definition = instance.build();
        LocalServices services = agents[agent].services();
        return services.registrar()
                .register(definition, false, "")
                .compose(saved -> services.instances()
                        .awaitWritten(definition.name(), String.valueOf(definition.id()), WRITE_TIMEOUT_MS));
    }

    private void change(boolean common) throws InterruptedException {
        changes++;
        int agent = common ? 0 : changes * 37 % size;
        notified = new CountDownLatch(common ? size : GROUP);
        ServiceDefinition.Builder instance = common
                ? ServiceDefinition.named(COMMON)
                        .id("only")
                        .address("127.0.0.1")
                        .withoutPortCheck()
                : instance(agent, 0, release);
        register(agent, instance.meta(CHANGE, Integer.toString(changes))).await();
        notified.await();
    }

    /** An agent is current when a quorum has confirmed its lists, and it has the lease and the records of its instances. */
    private void recover(long sinceNanos) throws InterruptedException {
        for (Registry agent : agents) {
            while (agent.table().freshness() != Freshness.CURRENT
                    || TimeUnit.MILLISECONDS.toNanos(agent.table().ageMs()) > System.nanoTime() - sinceNanos
                    || agent.services().instances().list().await().stream()
                            .anyMatch(service -> service.state() != RegistrationState.REGISTERED)) {
                if (System.nanoTime() - sinceNanos > TimeUnit.SECONDS.toNanos(RECOVERY_SECONDS)) {
                    return;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MS);
            }
        }
    }

    private void redeploy() throws InterruptedException {
        complete = new CountDownLatch(size * GROUP);
        int before = release;
        release = before + 1;
        forEachAgent(number -> forEachInstance(i -> register(number, instance(number, i, release))
                .compose(added ->
                        agents[number].services().registrar().deregister(service(number, i), id(i, before), ""))));
        complete.await();
    }

    private void forEachAgent(IntFunction<Future<?>> task) throws InterruptedException {
        Semaphore running = new Semaphore(PARALLEL);
        List<Future<?>> all = new ArrayList<>();
        for (int number = 0; number < size; number++) {
            running.acquire();
            all.add(task.apply(number).andThen(ended -> running.release()));
        }
        Future.all(all).await();
    }

    private static Future<?> forEachInstance(IntFunction<Future<?>> task) {
        return Future.all(IntStream.range(0, GROUP).mapToObj(task).toList());
    }

    /** Follows one service at one agent. */
    private final class Client implements EndpointListener {
        private int completeRelease = -1;
        private int lastChange;

        @Override
        public void changed(ServiceView view, boolean reset) {
            List<ServiceInstance> endpoints = view.endpoints();
            if (completeRelease >= 0 && (endpoints.size() < GROUP || view.isProtected())) {
                lost.incrementAndGet();
            }
            int current = release;
            if (completeRelease < current
                    && view.instances().size() == GROUP
                    && endpoints.stream()
                                    .filter(one -> one.id().startsWith("v" + current + "-"))
                                    .count()
                            == GROUP) {
                completeRelease = current;
                complete.countDown();
            }
            for (ServiceInstance instance : endpoints) {
                int change = Integer.parseInt(instance.meta().getOrDefault(CHANGE, "0"));
                if (change > lastChange) {
                    lastChange = change;
                    notified.countDown();
                }
            }
        }
    }
}
