package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Registers random instances through each {@link Writer}, and compares each {@link Reader} with the expectation, before and after
 * overrides, for subsets and ports, and under a split. All that happens at a voter and at a client agent. A second site then reads
 * the instances at their WAN addresses, by its link and by failover. Finally the client agent loses its voter.
 */
class WritersAgainstReadersIT {
    private static final int FIRST_PORT = 1_000;
    private static final Map<String, Integer> PERCENTS = Map.of("canary", 10, "old", 0, "stable", 90);

    private final Random random = new Random(TestBuild.SEED);
    private final List<String> names = Planned.names(random);
    private final List<Case> cases = new ArrayList<>();

    private record Case(Writer writer, Host host, Planned instance) {}

    @Test
    void everyAdapterHasARow() throws IOException {
        Set<String> adapters = new TreeSet<>();
        try (Stream<Path> modules = Files.list(Path.of("../../adapters"))) {
            modules.forEach(module -> adapters.add(module.getFileName().toString()));
        }
        assertTrue(adapters.contains("http"), adapters::toString);
        Stream.of(Writer.values()).forEach(writer -> adapters.remove(writer.module));
        Stream.of(Reader.values()).forEach(reader -> adapters.remove(reader.module));
        assertEquals(Set.of(), adapters, "add a row to Writer or Reader for each of these modules");
    }

    @Test
    void allAgree(@TempDir Path directory) throws IOException {
        AgentProcess member = AgentProcess.singleVoter("voter", directory);
        int port = TestCluster.ports(1).get(0);
        AgentProcess sidecar = new AgentProcess(
                "client",
                directory,
                List.of(
                        "--name=client",
                        "--data-dir=" + directory.resolve("client"),
                        "--join=127.0.0.1:" + member.clientPort(),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--hold-used-only=" + random.nextBoolean()));
        AgentProcess importer = AgentProcess.singleVoter("east", directory).withArguments("--datacenter=east");
        try (Host east = new Host(directory, importer, importer.clientPort());
                Host voter = new Host(directory, member, member.clientPort());
                Host client = new Host(directory, sidecar, port)) {
            List<Host> hosts = List.of(voter, client);
            register(hosts, Writer.When.BEFORE_START);
            hosts.forEach(host -> host.agent.start());
            for (Host host : hosts) {
                Await.until(
                        host.agent + " is ready",
                        () -> !host.agent.alive() || host.send("GET /readyz").contains("ok"));
                assertTrue(host.agent.alive(), host.agent::log);
            }
            importer.start();
            register(hosts, Writer.When.RUNNING);
            for (Case one : cases) {
                Await.until(
                        one + " is registered",
                        () -> !labelOf(one.instance(), voter).isEmpty());
            }
            compare(hosts);

            cases.replaceAll(one ->
                    one.writer() == Writer.RAW_RECORD || one.writer() == Writer.IMPORTER || random.nextBoolean()
                            ? one
                            : new Case(
                                    one.writer(), one.host(), override(one.instance(), Planned.oneOf(random, hosts))));
            compare(hosts);

            compareWanAddresses(voter);
            compareCopies(east, voter);

            for (String name : names) {
                compareSubsets(Planned.oneOf(random, hosts), name);
                Planned.oneOf(random, hosts).command("split", name, "canary=10", "old=0", "--force");
                compareShares(Planned.oneOf(random, hosts), name);
            }
            new MixedService(east, voter).check();
            compareWithoutStore(client, voter);
        }
    }

    /** Names take turns, so that a writer with enough instances gets each kind of name. */
    private void register(List<Host> hosts, Writer.When when) throws IOException {
        for (Writer writer : Writer.values()) {
            int first = random.nextInt(names.size());
            for (int i = 0; writer.when == when && i < writer.instancesPerHost * hosts.size(); i++) {
                Host host = hosts.get(i % hosts.size());
                Planned instance = Planned.random(
                        random, names.get((first + i) % names.size()), FIRST_PORT + cases.size(), writer);
                cases.add(new Case(writer, host, instance));
                writer.action.register(host, instance);
            }
        }
    }

    private static String labelOf(Planned instance, Host host) {
        return Reader.objects(host.get("/v1/services/" + instance.name() + "?all=true")
                        .getJsonArray("instances"))
                .filter(record -> record.getInteger("port") == instance.port())
                .map(record -> record.getString("id"))
                .findFirst()
                .orElse("");
    }

    private Planned override(Planned instance, Host host) {
        String target = instance.name() + "/" + (instance.id().isEmpty() ? labelOf(instance, host) : instance.id());
        if (random.nextInt(4) == 0) {
            host.command("drain", target);
            return instance.drained();
        }
        int weight = Planned.weight(random);
        host.command("set", target, "--weight=" + weight);
        return instance.overridden(weight);
    }

    private void compare(List<Host> hosts) {
        for (Reader reader : Reader.values()) {
            for (String name : names) {
                List<String> expected = lines(cases.stream()
                        .map(Case::instance)
                        .filter(one -> one.name().equals(name) && Planned.getsTraffic(one.status()))
                        .map(one -> reader.expressible.apply(one.expected()))
                        .toList());
                hosts.forEach(host -> awaitAgreement(expected, reader, host, Asked.whole(name)));
                int turn = names.indexOf(name);
                String spelling = (turn + TestBuild.SEED) % 2 == 0 ? name.toUpperCase(Locale.ROOT) : Labels.of(name);
                awaitAgreement(expected, reader, hosts.get(turn % hosts.size()), Asked.whole(spelling));
            }
        }
    }

    private void compareWanAddresses(Host host) {
        for (String name : names) {
            assertEquals(
                    instancesOf(name)
                            .filter(one -> !one.plain())
                            .map(Planned::wanHost)
                            .sorted()
                            .toList(),
                    Reader.objects(new JsonArray(host.send("GET /v1/catalog/service/" + name)))
                            .filter(entry -> !entry.getString("Node").equals(entry.getString("ServiceAddress")))
                            .map(entry -> entry.getJsonObject("ServiceTaggedAddresses")
                                    .getJsonObject("wan")
                                    .getString("Address"))
                            .sorted()
                            .toList());
        }
    }

    private void compareCopies(Host east, Host west) {
        Await.until("east is ready", () -> east.send("GET /readyz").contains("ok"));
        east.command("site", "add", "west", "--join=127.0.0.1:" + west.port);
        east.command("failover", "--default", "--to=west");
        east.linkedSite = "west";
        for (String name : names) {
            List<Seen> expected = instancesOf(name)
                    .filter(one -> Planned.getsTraffic(one.status()))
                    .map(Planned::expectedAtOtherSite)
                    .toList();
            String merged = (names.indexOf(name) + TestBuild.SEED) % 2 == 0 ? "all" : "";
            for (Reader reader : Reader.values()) {
                List<String> lines =
                        lines(expected.stream().map(reader.expressible).toList());
                if (reader.takesTargets()) {
                    awaitAgreement(lines, reader, east, Asked.whole(name).at("west"));
                }
                if (reader.mergesSites() && !expected.isEmpty()) {
                    awaitAgreement(lines, reader, east, Asked.whole(name).at(merged));
                }
            }
        }
    }

    /** All readers of one service leave out the endpoint that a probe has found dead. */
    private static void compareWithoutStore(Host client, Host voter) {
        int dead = TestCluster.ports(1).get(0);
        for (int port : List.of(client.port, dead)) {
            voter.command("register", "probed/p" + port, "--address=127.0.0.1", "--port=" + port, "--check=none");
        }
        Asked asked = new Asked("probed", "", "", true);
        Consumer<Set<Integer>> allShow = ports -> Stream.of(Reader.values())
                .filter(Reader::mergesSites)
                .forEach(reader -> await(
                        reader,
                        client,
                        asked,
                        () -> assertEquals(
                                ports,
                                shares(reader.action.find(client, asked), 100).keySet())));
        allShow.accept(Set.of(client.port, dead));
        voter.agent.signal("STOP");
        try {
            allShow.accept(Set.of(client.port));
        } finally {
            voter.agent.signal("CONT");
        }
        allShow.accept(Set.of(client.port, dead));
    }

    private Stream<Planned> instancesOf(String name) {
        return cases.stream().map(Case::instance).filter(one -> one.name().equals(name));
    }

    /** Takes the tag and the port of an instance, because DNS has no name for others. */
    private void compareSubsets(Host host, String name) {
        Planned sample = Planned.oneOf(random, instancesOf(name).toList());
        String port = sample.ports().isEmpty() ? "" : Planned.PORT_NAME;
        for (Asked asked : List.of(
                new Asked(name, sample.tag(), random.nextBoolean() ? port : "", false),
                new Asked(name, "", port, false))) {
            List<Seen> expected = instancesOf(name)
                    .filter(one -> Planned.getsTraffic(one.status()))
                    .filter(one -> asked.tag().isEmpty() || one.tag().equals(asked.tag()))
                    .filter(one -> asked.port().isEmpty() || !one.ports().isEmpty())
                    .map(one -> one.expected().withPort(one.ports().getOrDefault(asked.port(), one.port())))
                    .toList();
            Stream.of(Reader.values())
                    .filter(Reader::takesTargets)
                    .forEach(reader -> awaitAgreement(
                            lines(expected.stream().map(reader.expressible).toList()), reader, host, asked));
        }
    }

    private void compareShares(Host host, String name) {
        Asked asked = new Asked(name, "", "", true);
        Stream.of(Reader.values())
                .filter(Reader::showsSplits)
                .forEach(reader -> await(reader, host, asked, () -> {
                    Map<Integer, Double> expected = expectedShares(reader, name);
                    Map<Integer, Double> shown = shares(reader.action.find(host, asked), 100);
                    assertEquals(expected.keySet(), shown.keySet());
                    // Weights are whole numbers, and those of Consul's API are small.
                    shown.forEach((port, share) ->
                            assertEquals(expected.getOrDefault(port, 0.0), share, 1.5, expected + " " + shown));
                }));
    }

    /** A single part keeps its own weights, as far as the reader can express them. */
    private Map<Integer, Double> expectedShares(Reader reader, String name) {
        Map<String, List<Seen>> parts = new HashMap<>();
        instancesOf(name)
                .filter(one -> Planned.getsTraffic(one.status()))
                .forEach(one -> parts.computeIfAbsent(one.tag(), tag -> new ArrayList<>())
                        .add(one.expected()));
        if (parts.size() > 1) {
            parts.remove("old");
        }
        Map<Integer, Double> expected = new TreeMap<>();
        parts.forEach((tag, part) -> expected.putAll(
                parts.size() == 1
                        ? shares(part.stream().map(reader.expressible).toList(), 100)
                        : shares(part, PERCENTS.getOrDefault(tag, 0))));
        return expected;
    }

    /** Divides a percentage by weight, and returns the share of each port. */
    private static Map<Integer, Double> shares(List<Seen> endpoints, double percent) {
        int total = endpoints.stream().mapToInt(Seen::weight).sum();
        return endpoints.stream().collect(Collectors.toMap(Seen::port, one -> percent * one.weight() / total));
    }

    private void awaitAgreement(List<String> expected, Reader reader, Host host, Asked asked) {
        await(reader, host, asked, () -> assertEquals(expected, lines(reader.action.find(host, asked))));
    }

    private static void await(Reader reader, Host host, Asked asked, ThrowingRunnable assertion) {
        Awaitility.await(reader + " of " + asked + " at the " + host.agent + ", seed " + TestBuild.SEED)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }

    /** Describes endpoints with their writers, and without the ids that a writer has chosen itself. */
    private List<String> lines(List<Seen> endpoints) {
        return endpoints.stream()
                .map(seen -> {
                    Case origin = cases.get(seen.port() % Planned.PORT_OFFSET - FIRST_PORT);
                    return "\n" + origin.writer() + " at the " + origin.host().agent + ": "
                            + (origin.instance().id().isEmpty() ? seen.withoutId() : seen);
                })
                .sorted()
                .toList();
    }
}
