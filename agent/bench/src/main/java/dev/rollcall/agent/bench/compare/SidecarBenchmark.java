package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.compare.Datacenter.Agent;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Measures the memory of a client agent with 96 MiB that uses a few services, beside an empty and a large registry. */
public final class SidecarBenchmark implements AutoCloseable {
    private static final int USED_SERVICES = 20;
    private static final String SMALL = "-XX:MaxRAM=96m";

    private final List<Agent> agents = new ArrayList<>();
    private final Path directory;
    private final Product rollcall;
    private final Cluster voter;

    public SidecarBenchmark(Path directory, Path launcher) {
        this.directory = directory;
        this.rollcall = Product.rollcall(launcher);
        this.voter = new Cluster(rollcall, 1, directory, null);
    }

    /**
     * Returns a table in Markdown.
     *
     * @param seconds duration of the lookups before each measurement
     * @param log receives each step
     */
    public String run(int instances, int seconds, Consumer<String> log) throws IOException, InterruptedException {
        voter.start();
        log.accept("an empty registry");
        // An agent with 96 MiB cannot create the AppCDS archive, which an installation has.
        start("archive", "").process().close();
        agents.clear();
        Agent first = start("first", SMALL);
        use(seconds);
        String empty = row("empty", first);
        log.accept("registering " + instances + " instances");
        CatalogBenchmark.register(voter, 0, instances);
        Agent second = start("second", SMALL);
        use(seconds);
        String large = String.format(Locale.ROOT, "%,d instances", instances);
        return "| Registry | Holds | Table, KiB | Anonymous memory, MiB |\n|---|---|---|---|\n" + empty
                + row(large + " at the agent's start", second)
                + row("grown to " + large + " while it ran", first);
    }

    private Agent start(String name, String javaOptions) throws InterruptedException {
        int port = Ports.free(1).get(0);
        List<String> command = new ArrayList<>(List.of("env", "ROLLCALL_JAVA_OPTS=" + javaOptions));
        command.addAll(rollcall.command(List.of(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + Ports.url(port),
                "--join=" + voter.endpoints().get(0))));
        Agent agent = new Agent(new ServerProcess(command, directory.resolve(name + ".log")), port, 0, 0);
        agents.add(agent);
        agent.process().start();
        agent.await("/v1/services/s0", "endpoints");
        return agent;
    }

    private void use(int seconds) throws IOException, InterruptedException {
        for (int second = 0; second < seconds; second++) {
            for (Agent agent : agents) {
                for (int service = 0; service < USED_SERVICES; service++) {
                    agent.get("/v1/services/s" + service);
                }
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private static String row(String registry, Agent agent) throws IOException {
        double mib = ProcFiles.anonymousMib(agent.process().pid());
        JsonObject table = new JsonObject(agent.get("/v1/agent").body()).getJsonObject("table");
        return String.format(
                Locale.ROOT,
                "| %s | %s | %,d | %.1f |\n",
                registry,
                table.getString("holds"),
                table.getLong("bytes") >> 10,
                mib);
    }

    @Override
    public void close() {
        agents.forEach(agent -> agent.process().close());
        voter.close();
    }
}
