package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.compare.Datacenter.Agent;
import dev.rollcall.agent.testing.bench.compare.HttpApi.Response;
import dev.rollcall.agent.testing.bench.load.DnsLoad;
import dev.rollcall.agent.testing.bench.load.HttpLoad;
import dev.rollcall.client.wire.Daemons;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Compares discovery with Consul. Each round starts a new {@link Datacenter} of each product, one after the other. */
public final class ConsulBenchmark {
    private static final int INSTANCES_PER_SERVICE = 5;
    private static final int IN_FLIGHT = 64;
    /** Lets a blocking query arrive before the change that it waits for. */
    private static final int QUERY_LEAD_MS = 50;

    /** Of the first service. Consul's agent answers from its cache, as Rollcall's always does. */
    private static final String LOOKUP = "/v1/health/service/s0?passing&cached";

    private final Path directory;
    private final List<Product> products;
    private final Options options;

    /**
     * The size of a comparison.
     *
     * @param registrations instances that one agent registers
     * @param restSeconds time after the registrations until the agents are measured at rest
     * @param changes how often a check fails
     * @param seconds duration of a measurement of lookups or of the rest; a warm-up takes twice as long
     */
    public record Options(int rounds, int registrations, int restSeconds, int changes, int seconds) {}

    private enum Row {
        REGISTRATIONS("registrations with a TTL check, one after the other, per s", 0),
        REGISTRATION_CPU("CPU of all three agents per registration, ms", 1),
        EARLY("a registration in the second tenth, p50 ms", 1),
        LATE("a registration in the last tenth, p50 ms", 1),
        REST("CPU of all three agents at rest, ms per s", 0),
        MEMORY("resident memory of the agent with the services, MiB", 0),
        NOTIFICATION("failed check to a blocking query at the other agent, p50 ms", 1),
        HTTP_COLD("HTTP lookups per s, cold", 0),
        HTTP("HTTP lookups per s, warm", 0),
        DNS_COLD("DNS queries per s, cold", 0),
        DNS("DNS queries per s, warm", 0);

        private final String text;
        private final int decimals;

        Row(String text, int decimals) {
            this.text = text;
            this.decimals = decimals;
        }
    }

    /** @param consul null to measure Rollcall only */
    public ConsulBenchmark(Path directory, Path rollcall, @Nullable Path consul, Options options) {
        this.directory = directory;
        this.products = consul == null
                ? List.of(Product.rollcall(rollcall))
                : List.of(Product.rollcall(rollcall), Product.consul(consul));
        this.options = options;
    }

    /**
     * Runs the comparison.
     *
     * @param log receives each step
     * @return a table of medians in Markdown
     */
    public String run(Consumer<String> log) throws InterruptedException {
        List<String> versions = new ArrayList<>();
        for (Product product : products) {
            versions.add(product.version());
        }
        MedianTable table = new MedianTable(versions);
        for (int round = 1; round <= options.rounds(); round++) {
            for (int i = 0; i < products.size(); i++) {
                log.accept("round " + round + " of " + options.rounds() + ": " + products.get(i));
                String column = versions.get(i);
                measure(products.get(i)).forEach((row, value) -> table.add(column, row.text, row.decimals, value));
            }
        }
        return table.markdown();
    }

    private Map<Row, Double> measure(Product product) throws InterruptedException {
        Map<Row, Double> figures = new EnumMap<>(Row.class);
        try (Datacenter agents = new Datacenter(product, directory)) {
            agents.start(name -> List.of());
            register(agents, figures);
            rest(agents, figures);
            figures.put(Row.NOTIFICATION, notificationMs(agents));
            lookUp(agents.second(), figures);
            resolve(agents, figures);
            return figures;
        } catch (IOException | ExecutionException e) {
            throw new CommandException("a request to " + product.name() + " failed: " + e.getMessage());
        }
    }

    /** Consul responds before its server has the instance, so the time ends when the other agent lists the last one. */
    private void register(Datacenter agents, Map<Row, Double> figures) throws IOException, InterruptedException {
        int count = options.registrations();
        List<Double> timesMs = new ArrayList<>();
        double cpuMs = agents.cpuMs();
        long startNanos = System.nanoTime();
        for (int i = 0; i < count; i++) {
            String body = """
                {"Name":"s%d","ID":"i%d","Address":"127.0.0.%d","Port":%d,"Check":{"TTL":"1h","Status":"passing"}}""".formatted(i / INSTANCES_PER_SERVICE, i, 1 + i % INSTANCES_PER_SERVICE, 10_000 + i);
            long sentNanos = System.nanoTime();
            agents.first().put("/v1/agent/service/register", body);
            timesMs.add((System.nanoTime() - sentNanos) / 1e6);
        }
        agents.second().await("/v1/health/service/s" + (count - 1) / INSTANCES_PER_SERVICE, id(count - 1));
        figures.put(Row.REGISTRATIONS, count * 1e9 / (System.nanoTime() - startNanos));
        figures.put(Row.REGISTRATION_CPU, (agents.cpuMs() - cpuMs) / count);
        figures.put(Row.EARLY, Figure.median(timesMs.subList(count / 10, count / 5)));
        figures.put(Row.LATE, Figure.median(timesMs.subList(count - count / 10, count)));
    }

    private static String id(int instance) {
        return "\"i" + instance + "\"";
    }

    private void rest(Datacenter agents, Map<Row, Double> figures) throws InterruptedException {
        Thread.sleep(options.restSeconds() * 1_000L);
        double cpuMs = agents.cpuMs();
        Thread.sleep(2_000L * options.seconds());
        figures.put(Row.REST, (agents.cpuMs() - cpuMs) / (2 * options.seconds()));
        figures.put(Row.MEMORY, ProcFiles.residentMib(agents.first().process().pid()));
    }

    private double notificationMs(Datacenter agents) throws IOException, InterruptedException, ExecutionException {
        List<Double> timesMs = new ArrayList<>();
        for (int i = 0; i < options.changes(); i++) {
            timesMs.add(changeMs(agents, "fail", false));
            changeMs(agents, "pass", true);
        }
        return Figure.median(timesMs);
    }

    private static double changeMs(Datacenter agents, String report, boolean listed)
            throws IOException, InterruptedException, ExecutionException {
        FutureTask<Long> seenNanos = new FutureTask<>(() -> {
            Response list = agents.second().get(LOOKUP);
            while (list.body().contains(id(0)) != listed) {
                list = agents.second().get(LOOKUP + "&index=" + list.index());
            }
            return System.nanoTime();
        });
        Daemons.thread("blocking-query", seenNanos).start();
        Thread.sleep(QUERY_LEAD_MS);
        long sentNanos = System.nanoTime();
        agents.first().put("/v1/agent/check/" + report + "/service:i0", "");
        return (seenNanos.get() - sentNanos) / 1e6;
    }

    private void lookUp(Agent agent, Map<Row, Double> figures) throws InterruptedException {
        try (HttpLoad load = new HttpLoad(agent.http(), LOOKUP, IN_FLIGHT)) {
            figures.put(Row.HTTP_COLD, load.perSecond(1));
            load.perSecond(2.0 * options.seconds());
            figures.put(Row.HTTP, load.perSecond(options.seconds()));
            requireNone(load.failed(), agent);
        }
    }

    private void resolve(Datacenter agents, Map<Row, Double> figures) throws InterruptedException {
        try (DnsLoad load = new DnsLoad(agents.second().dns(), agents.dnsName("s0"), DnsRecordType.A, IN_FLIGHT)) {
            figures.put(Row.DNS_COLD, load.run(1).perSecond());
            load.run(2.0 * options.seconds());
            DnsLoad.Result warm = load.run(options.seconds());
            figures.put(Row.DNS, warm.perSecond());
            requireNone(warm.failed(), agents.second());
        }
    }

    static void requireNone(long failed, Agent agent) {
        if (failed > 0) {
            throw new CommandException(
                    failed + " lookups have failed:\n" + agent.process().tail());
        }
    }
}
