package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.DnsLoad;
import dev.rollcall.agent.testing.bench.load.HttpLoad;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares the lookups of two client agents of a cluster with authentication, of which one requires read permission. */
@Command(
        name = "permissions",
        description = "Measures what --require-read-permission costs a lookup over HTTP and DNS.",
        footer = {"", "Example: rollcall bench permissions --rounds 5"})
public final class PermissionBenchmark extends ServersCommand {
    private static final String USER = "web";
    private static final String RESTRICTED = "With read permission";
    private static final String OPEN = "Open";
    private static final int INSTANCES = 5;
    private static final int IN_FLIGHT = 64;
    private static final int WARM_UP_ROUNDS = 3;

    @Option(names = "--rounds", paramLabel = "N", description = "measurements of each agent" + DEFAULT)
    private int rounds = 5;

    @Option(names = "--seconds", paramLabel = "S", description = "duration of a measurement" + DEFAULT)
    private int seconds = 4;

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds must be at least 1");
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        Path passwords = Directories.create(directory, "passwords-");
        try (Datacenter agents = new Datacenter(Product.rollcall(launcher), directory)) {
            Path password = Files.writeString(
                    passwords.resolve(USER + ".password"), UUID.randomUUID().toString());
            List<String> user = List.of("--agent-user=" + USER, "--agent-password-file=" + password);
            List<String> restricted = new ArrayList<>(user);
            restricted.addAll(
                    List.of("--read-user=" + USER, "--read-password-file=" + password, "--require-read-permission"));
            agents.start(name -> name.equals("first") ? user : name.equals("second") ? restricted : List.of());
            command(agents, passwords, "auth", "grant-service", USER);
            command(agents, passwords, "auth", "init");
            String lookup = "/v1/services/" + USER + "?token=" + command(agents, passwords, "token", "create", USER);
            for (int i = 1; i <= INSTANCES; i++) {
                String body = "{\"Name\":\"%s\",\"ID\":\"i%d\",\"Address\":\"127.0.0.%d\",\"Port\":80}";
                agents.first().put("/v1/agent/service/register", body.formatted(USER, i, i));
            }
            agents.second().await(lookup, "127.0.0." + INSTANCES);
            MedianTable table = new MedianTable(List.of(RESTRICTED, OPEN));
            addRow(table, "HTTP lookups per s", agents, agent -> http(agent, lookup, seconds));
            addRow(table, "DNS queries per s", agents, agent -> dns(agent, agents.dnsName(USER), seconds));
            addTable(table);
        }
    }

    private interface Load {
        double perSecond(Datacenter.Agent agent) throws InterruptedException;
    }

    /** Adds rounds that alternate between the agents. */
    private void addRow(MedianTable table, String text, Datacenter agents, Load load) throws InterruptedException {
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            double restricted = load.perSecond(agents.second());
            double open = load.perSecond(agents.first());
            if (round >= 0) {
                table.add(RESTRICTED, text, 0, restricted);
                table.add(OPEN, text, 0, open);
            }
        }
    }

    private static double http(Datacenter.Agent agent, String lookup, int seconds) throws InterruptedException {
        try (HttpLoad load = new HttpLoad(agent.http(), lookup, IN_FLIGHT)) {
            double rate = load.perSecond(seconds);
            ConsulBenchmark.requireNone(load.failed(), agent);
            return rate;
        }
    }

    private static double dns(Datacenter.Agent agent, String name, int seconds) throws InterruptedException {
        try (DnsLoad load = new DnsLoad(agent.dns(), name, DnsRecordType.A, IN_FLIGHT)) {
            DnsLoad.Result result = load.run(seconds);
            ConsulBenchmark.requireNone(result.failed(), agent);
            return result.perSecond();
        }
    }

    private static String command(Datacenter agents, Path passwords, String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.add("--directory=" + passwords);
        line.add("--endpoints=127.0.0.1:" + agents.server().httpPort());
        return Product.output(line);
    }
}
