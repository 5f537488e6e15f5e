package dev.rollcall.agent;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.client.ClientOptions;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.flags.ConfigLoader;
import dev.rollcall.agent.dns.DnsServer;
import dev.rollcall.agent.log.Logging;
import dev.rollcall.agent.metrics.Metrics;
import dev.rollcall.agent.net.HostResolver;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.ServiceView;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetServer;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs many client agents in one process, for {@code rollcall bench agents}. Each has its own connections to the members, one
 * service with a health check, and its own endpoint table, as if it ran on another host. They share the event loops and listen
 * on no port.
 *
 * <p>Prints {@code known NANOS} when each agent knows the services of all others, and {@code changed N NANOS} when the last
 * one knows change N of the service {@link #CHANGED}. {@code NANOS} is {@link System#nanoTime}, which all processes of a Linux
 * host share.
 */
public final class AgentFleet {
    /** The service whose instance has the number of the last change as metadata {@code change}. */
    private static final String CHANGED = "changed";

    private static final int INSTANCES_PER_SERVICE = 20;

    private final Vertx vertx = Vertx.vertx(
            new VertxOptions().setPreferNativeTransport(true).setAddressResolverOptions(HostResolver.vertxOptions()));
    /** Logging replaces {@link System#out}. */
    private final PrintStream out = System.out;

    private final int agents;
    private final AtomicInteger complete = new AtomicInteger();
    private final Map<Integer, AtomicInteger> agentsByChange = new ConcurrentHashMap<>();

    private AgentFleet(int agents) {
        this.agents = agents;
    }

    /**
     * Runs the agents until the process is killed.
     *
     * @param args the number of agents, the value of their {@code --join}, and a directory for their data
     */
    public static void main(String[] args) throws ConfigException, InterruptedException, ExecutionException {
        HostResolver.shortenJvmCache();
        new AgentFleet(Integer.parseInt(args[0])).start(args[1], Path.of(args[2]));
    }

    private void start(String join, Path directory) throws ConfigException, InterruptedException, ExecutionException {
        NetServer service = vertx.createNetServer().connectHandler(socket -> {});
        service.listen(0, "127.0.0.1").toCompletionStage().toCompletableFuture().get();
        for (int i = 0; i < agents; i++) {
            String[] flags = {
                "--name=agent-" + i,
                "--join=" + join,
                "--data-dir=" + directory.resolve("agent-" + i),
                "--service=s" + i / INSTANCES_PER_SERVICE,
                "--service-id=i" + i,
                "--service-address=127.0.0.1",
                "--service-port=" + service.actualPort(),
                "--log-level=warn"
            };
            AgentConfig config = ConfigLoader.load(flags, Map.of());
            if (i == 0) {
                Logging.configure(
                        config.log().outputs(),
                        config.log().format(),
                        config.log().level());
            }
            // Each deployment uses the next event loop. One agent after another, because they share the processors.
            Deployable agent = context -> start(config);
            vertx.deployVerticle(agent)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get();
        }
    }

    /** Completes when the agent knows the services that are registered. */
    private Future<Void> start(AgentConfig config) {
        Metrics metrics = new Metrics();
        AgentRole role = new ClientRole(vertx, config);
        StatusProbes probes = new StatusProbes(vertx, ClientOptions.DEFAULT, null);
        DnsServer dns = new DnsServer(config.discovery().dns(), metrics);
        Discovery discovery = new Discovery(vertx, config, metrics, dns, List.of(), role, probes, Long.MAX_VALUE);
        role.start();
        discovery.start();
        role.followAddress(discovery::addressChanged);
        EndpointTable table = discovery.registry().table();
        follow(table);
        return table.ready();
    }

    private void follow(EndpointTable table) {
        AtomicInteger known = new AtomicInteger();
        table.subscribeAll(() -> {
            if (known.get() < agents && known.updateAndGet(before -> instances(table)) >= agents) {
                if (complete.incrementAndGet() == agents) {
                    report("known");
                }
            }
        });
        AtomicInteger lastChange = new AtomicInteger();
        table.subscribe(
                CHANGED,
                (view, reset) -> view.instances().forEach(instance -> {
                    int change = Integer.parseInt(instance.meta().getOrDefault("change", "0"));
                    if (lastChange.getAndSet(change) < change) {
                        changed(change);
                    }
                }));
    }

    private static int instances(EndpointTable table) {
        int instances = 0;
        for (ServiceView service : table.snapshot().services()) {
            instances +=
                    service.name().equals(CHANGED) ? 0 : service.endpoints().size();
        }
        return instances;
    }

    private void changed(int change) {
        if (agentsByChange
                        .computeIfAbsent(change, number -> new AtomicInteger())
                        .incrementAndGet()
                == agents) {
            report("changed " + change);
        }
    }

    private void report(String what) {
        out.println(what + " " + System.nanoTime());
    }
}
