package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.HttpLoad;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures {@link AgentHosts} of Rollcall, and then of Consul: their start, their rest, a restart of the servers and a lost agent. */
@Command(
        name = "real-agents",
        description =
                "Measures three servers with client agents that are processes of their own, and compares them with"
                        + " Consul. It needs ip and user namespaces.",
        footer = {"", "Example: rollcall bench real-agents --agents 60 --consul /usr/bin/consul"})
public final class RealAgentsBenchmark extends ServersCommand {
    private static final int MAX_AGENTS = 10_000;
    private static final int LIMIT_SECONDS = 240;
    private static final int DOWN_SECONDS = 5;
    private static final int READERS = 16;
    private static final int LOOKUP_SECONDS = 3;
    private static final String SECURE = "Rollcall, secure";
    /** About so many agents are asked after a restart. */
    private static final int SAMPLE = 30;

    private static final List<Integer> KILLED = List.of(1, 3, 5);

    @Option(names = "--consul", paramLabel = "PATH", description = "Consul's executable (default: Rollcall only)")
    private @Nullable Path consul;

    @Option(names = "--agents", paramLabel = "N", description = "client agents, a multiple of 10" + DEFAULT)
    private int agents = 60;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            description = "duration of the rest and of each wait to settle" + DEFAULT)
    private int seconds = 30;

    @Option(names = "--hold-used-only", description = "pass this flag to Rollcall's client agents")
    private boolean holdUsedOnly;

    @Option(names = "--secure", description = "also measure a cluster that --init has founded")
    private boolean secure;

    @Override
    void validate() {
        requireRange("--agents", agents, 2 * AgentHosts.REPLICAS, MAX_AGENTS);
        refuseIf(
                agents % AgentHosts.REPLICAS != 0,
                "--agents: a multiple of " + AgentHosts.REPLICAS + " expected, not " + agents);
        requireRange("--seconds", seconds, Integer.MAX_VALUE);
    }

    @Override
    boolean isIsolated() {
        return true;
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        List<Product> products = consul == null
                ? List.of(Product.rollcall(rollcall))
                : List.of(Product.rollcall(rollcall), Product.consul(consul));
        List<String> columns =
                new ArrayList<>(products.stream().map(Product::name).toList());
        if (secure) {
            columns.add(SECURE);
        }
        MedianTable table = new MedianTable(columns);
        List<String> flags = holdUsedOnly ? List.of("--hold-used-only") : List.of();
        for (String column : columns) {
            log(agents + " agents of " + column);
            boolean founded = column.equals(SECURE);
            Product product = products.get(founded ? 0 : columns.indexOf(column));
            try (AgentHosts hosts = new AgentHosts(product, agents, flags, founded, directory)) {
                start(hosts, table, column);
                rest(hosts, table, column);
                lookUp(hosts, table, column);
                restartServers(hosts, table, column);
                killAgents(hosts, table, column);
            }
        }
        addTable(table);
    }

    private void start(AgentHosts hosts, MedianTable table, String column) throws IOException, InterruptedException {
        hosts.startServers();
        secondsUntil(
                IntStream.range(0, AgentHosts.SERVERS.size()),
                200,
                n -> AgentHosts.api(AgentHosts.SERVERS.get(n))
                                .tryGet("/v1/status/leader")
                                .orElse("")
                                .contains(":")
                        && AgentHosts.hasAllVoters(AgentHosts.SERVERS.get(n)));
        long startNanos = System.nanoTime();
        double cpuUs = hosts.sum(AgentHosts.SERVERS, ProcFiles::cpuUs);
        hosts.startAgents();
        secondsUntil(
                IntStream.range(0, agents),
                1_000,
                n -> hosts.offered(n + 1).stream()
                        .allMatch(service ->
                                AgentHosts.endpoints(hosts.agent(n), service).size() == AgentHosts.REPLICAS));
        table.add(column, "start, until each agent has its lists, s", 1, (System.nanoTime() - startNanos) / 1e9);
        double usedMs = (hosts.sum(AgentHosts.SERVERS, ProcFiles::cpuUs) - cpuUs) / 1e3;
        table.add(column, "CPU of the servers for it, ms per agent", 1, usedMs / agents);
    }

    private void rest(AgentHosts hosts, MedianTable table, String column) throws InterruptedException {
        TimeUnit.SECONDS.sleep(seconds);
        double serversUs = -hosts.sum(AgentHosts.SERVERS, ProcFiles::cpuUs);
        double agentsUs = -hosts.sum(hosts.agents(), ProcFiles::cpuUs);
        TimeUnit.SECONDS.sleep(seconds);
        serversUs += hosts.sum(AgentHosts.SERVERS, ProcFiles::cpuUs);
        agentsUs += hosts.sum(hosts.agents(), ProcFiles::cpuUs);
        table.add(column, "CPU of all servers at rest, ms per s", 0, serversUs / 1e3 / seconds);
        table.add(column, "CPU of one agent at rest, ms per s", 2, agentsUs / 1e3 / seconds / agents);
        table.add(
                column,
                "private memory of an agent, MiB",
                1,
                hosts.sum(hosts.agents(), ProcFiles::anonymousMib) / agents);
    }

    private static void lookUp(AgentHosts hosts, MedianTable table, String column) throws InterruptedException {
        String path = "/v1/health/service/" + hosts.offered(1).get(0) + "?passing&cached";
        try (HttpLoad load = new HttpLoad(AgentHosts.socket(hosts.agent(0)), path, READERS)) {
            for (int round = 0; round < 3; round++) {
                table.add(column, "lookups at one agent, per s", 0, load.perSecond(LOOKUP_SECONDS));
            }
            if (load.failed() > 0) {
                throw new CommandException(load.failed() + " lookups have failed");
            }
        }
    }

    private void restartServers(AgentHosts hosts, MedianTable table, String column)
            throws IOException, InterruptedException {
        AgentHosts.SERVERS.forEach(hosts::kill);
        TimeUnit.SECONDS.sleep(DOWN_SECONDS);
        hosts.startServers();
        IntStream sample = IntStream.iterate(0, n -> n < agents, n -> n + Math.max(1, agents / SAMPLE));
        double current = secondsUntil(sample, 500, n -> isCurrent(hosts, n));
        table.add(column, "all servers restart, until agents are current, s", 1, current);
        TimeUnit.SECONDS.sleep(seconds);
        Map<String, Set<String>> listed = new HashMap<>();
        int missing = 0;
        for (int n = 0; n < agents; n++) {
            for (String service : hosts.offered(n)) {
                Set<String> addresses =
                        listed.computeIfAbsent(service, name -> AgentHosts.endpoints(AgentHosts.SERVERS.get(0), name));
                missing += addresses.contains(hosts.agent(n)) ? 0 : 1;
            }
        }
        table.add(column, "instances missing afterwards", 0, missing);
    }

    /** An agent is current when an instance that it registers has reached an agent that uses the service. */
    private static boolean isCurrent(AgentHosts hosts, int number) {
        String service = hosts.offered(number).get(0);
        String address = hosts.agent(number).replace("127.20.", "127.30.");
        JsonObject instance = JsonObject.of("ID", "added-" + number, "Name", service, "Address", address, "Port", 80);
        try {
            AgentHosts.api(hosts.agent(number)).put("/v1/agent/service/register", instance.encode());
        } catch (IOException notYet) {
            return false;
        }
        return AgentHosts.endpoints(hosts.agent(number - 1), service).contains(address);
    }

    private static void killAgents(AgentHosts hosts, MedianTable table, String column) throws InterruptedException {
        double sum = 0;
        for (int number : KILLED) {
            hosts.kill(hosts.agent(number));
            sum += secondsUntil(IntStream.of(number), 100, n -> {
                Set<String> listed = AgentHosts.endpoints(
                        hosts.agent(n - 1), hosts.offered(n).get(1));
                return !listed.isEmpty() && !listed.contains(hosts.agent(n));
            });
        }
        table.add(column, "an agent is killed, until its instances leave, mean of 3, s", 1, sum / KILLED.size());
    }

    /** Polls each host until the condition has held for it. */
    private static double secondsUntil(IntStream numbers, int pauseMs, IntPredicate condition)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        List<Integer> pending = new ArrayList<>(numbers.boxed().toList());
        try (LoadThreads workers = new LoadThreads(READERS)) {
            Poll.Condition<InterruptedException> settled = () -> {
                Map<Integer, Future<Boolean>> polls = new HashMap<>();
                pending.forEach(n -> polls.put(n, workers.start(() -> condition.test(n))));
                for (Map.Entry<Integer, Future<Boolean>> poll : polls.entrySet()) {
                    if (LoadThreads.await(poll.getValue())) {
                        pending.remove(/* element */ poll.getKey());
                    }
                }
                return pending.isEmpty();
            };
            new Poll(LIMIT_SECONDS, pauseMs).until(settled, () -> pending.size() + " agents have not settled");
        }
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
