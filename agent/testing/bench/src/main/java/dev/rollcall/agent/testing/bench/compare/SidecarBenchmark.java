package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.compare.Datacenter.Agent;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the memory of a client agent with 96 MiB that uses a few services, beside an empty and a large registry. */
@Command(
        name = "sidecar",
        description = "Measures the memory of a client agent with 96 MiB that uses 20 services of a large registry.",
        footer = {"", "Example: rollcall bench sidecar --instances 200000"})
public final class SidecarBenchmark extends ServersCommand {
    private static final int MAX_INSTANCES = 1_000_000;
    private static final int USED_SERVICES = 20;
    private static final String SMALL = "-XX:MaxRAM=96m";

    private final List<Agent> agents = new ArrayList<>();

    @Option(names = "--instances", paramLabel = "N", description = "size of the registry" + DEFAULT)
    private int instances = 200_000;

    @Option(names = "--seconds", paramLabel = "N", description = "lookups before each measurement" + DEFAULT)
    private int seconds = 60;

    @Override
    void validate() {
        requireRange("--instances", instances, MAX_INSTANCES);
        requireRange("--seconds", seconds, Integer.MAX_VALUE);
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        try (Cluster voter = new Cluster(launcher, 1, directory)) {
            voter.start();
            log("an empty registry");
            // An agent with 96 MiB cannot create the AppCDS archive, which an installation has.
            start(voter, "archive", "").process().close();
            agents.clear();
            Agent first = start(voter, "first", SMALL);
            use();
            addLine("| Registry | Holds | Table, KiB | Anonymous memory, MiB |\n|---|---|---|---|");
            addRow("empty", first);
            log("registering " + instances + " instances");
            CatalogBenchmark.register(voter, 0, instances);
            Agent second = start(voter, "second", SMALL);
            use();
            String large = String.format(Locale.ROOT, "%,d instances", instances);
            addRow(large + " at the agent's start", second);
            addRow("grown to " + large + " while it ran", first);
        } finally {
            agents.forEach(agent -> agent.process().close());
        }
    }

    private Agent start(Cluster voter, String name, String javaOptions) throws InterruptedException {
        int port = Ports.free(1).get(0);
        List<String> command = new ArrayList<>(List.of("env", "ROLLCALL_JAVA_OPTS=" + javaOptions));
        command.addAll(voter.product()
                .command(List.of(
                        "--name=" + name,
                        "--data-dir=" + voter.directory().resolve(name),
                        "--listen-client-urls=" + Ports.url(port),
                        "--join=" + voter.endpoints().get(0))));
        Agent agent = new Agent(new ServerProcess(command, voter.directory().resolve(name + ".log")), port, 0, 0);
        agents.add(agent);
        agent.process().start();
        agent.await("/v1/services/s0", "endpoints");
        return agent;
    }

    private void use() throws IOException, InterruptedException {
        for (int second = 0; second < seconds; second++) {
            for (Agent agent : agents) {
                for (int service = 0; service < USED_SERVICES; service++) {
                    agent.get("/v1/services/s" + service);
                }
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private void addRow(String registry, Agent agent) throws IOException {
        double mib = ProcFiles.anonymousMib(agent.process().pid());
        JsonObject table = agent.json("/v1/agent").getJsonObject("table");
        addLine("| %s | %s | %,d | %.1f |", registry, table.getString("holds"), table.getLong("bytes") >> 10, mib);
    }
}
