package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares one voter with one server of r-nacos, each over its own HTTP API. Each round has a new server, because r-nacos is still busy
 * long after a burst of registrations.
 */
@Command(
        name = "nacos",
        description =
                "Compares lookups, registrations and memory of one voter with r-nacos. It needs wrk, h2load, ip and user namespaces.",
        footer = {"", "Example: rollcall bench nacos --rnacos ~/.cargo/bin/rnacos"})
public final class NacosBenchmark extends ServersCommand {
    private static final int READERS = 32;
    private static final List<Integer> WRITERS = List.of(1, 16, 100);
    private static final int AFTERWARDS_SECONDS = 2;
    private static final int INSTANCES_AT_REST = 300;

    private static final String VARYING_HEADER = """
            local head, sent = nil, 0
            function init() head = wrk.format():sub(1, -3) end
            function request() sent = sent + 1; return head .. "X-Count: " .. sent .. "\\r\\n\\r\\n" end
            """;
    /** Writes 500 instances of 100 services in turn, each time with other metadata. An agent has at most 1,000 instances. */
    private static final String REGISTRATIONS = """
            local sent = 0
            function request()
              sent = sent + 1
              local id = sent %% 500
              local values = {service = "s" .. id %% 100, id = id, version = sent,
                              address = "127.1." .. math.floor(id / 250) .. "." .. (id %% 250 + 1)}
              local function fill(text) return (text:gsub("<(%%a+)>", values)) end
              return wrk.format("%s", fill([[%s]]), {["Content-Type"] = "%s"}, fill([[%s]]))
            end
            """;

    private enum Requests {
        VARYING,
        REPEATED,
        HTTP_2
    }

    private record Lookups(String what, int instances, boolean withToken, Requests requests) {}

    private static final List<Lookups> LOOKUPS = List.of(
            new Lookups("5 instances", 5, false, Requests.VARYING),
            new Lookups("5 instances, with a token", 5, true, Requests.VARYING),
            new Lookups("500 instances", 500, false, Requests.VARYING),
            new Lookups("5 instances, the same request", 5, false, Requests.REPEATED),
            new Lookups("5 instances, over HTTP/2", 5, false, Requests.HTTP_2));

    @Option(names = "--rnacos", paramLabel = "PATH", description = "the executable of r-nacos (default: Rollcall only)")
    private @Nullable Path rnacos;

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load" + DEFAULT)
    private int rounds = 3;

    @Option(names = "--seconds", paramLabel = "S", description = "duration of a round" + DEFAULT)
    private int seconds = 4;

    @Option(
            names = "--warm-up",
            paramLabel = "S",
            description = "seconds of lookups before each round of them" + DEFAULT)
    private int warmUp = 1;

    @Option(names = "--rest", paramLabel = "S", description = "seconds until the memory is measured" + DEFAULT)
    private int restSeconds = 45;

    private interface Load {
        HttpGenerator.Result run(int seconds) throws IOException, InterruptedException;
    }

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1 || warmUp < 1, "--rounds, --seconds and --warm-up must be at least 1");
    }

    /** r-nacos listens on all interfaces. */
    @Override
    boolean isIsolated() {
        return true;
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        List<Product> products = new ArrayList<>(List.of(Product.rollcall(rollcall)));
        if (rnacos != null) {
            products.add(new Product(RegistryServer.NACOS, List.of(Product.executable(rnacos, "--rnacos"))));
        }
        MedianTable table = MedianTable.of(products);
        for (int round = 1; round <= rounds; round++) {
            log("round " + round + " of " + rounds);
            for (Lookups lookups : LOOKUPS) {
                for (Product product : products) {
                    // r-nacos has no HTTP/2 without TLS.
                    if (product.isRollcall() || lookups.requests() != Requests.HTTP_2) {
                        lookUp(product, lookups, directory, table);
                    }
                }
            }
            for (int writers : WRITERS) {
                for (Product product : products) {
                    register(product, writers, directory, table);
                }
            }
        }
        for (Product product : products) {
            rest(product, directory, table);
        }
        addTable(table);
    }

    private void lookUp(Product product, Lookups lookups, Path directory, MedianTable table)
            throws IOException, InterruptedException {
        try (RegistryServer server = new RegistryServer(product, directory, lookups.withToken())) {
            server.start(lookups.instances());
            Load load = duration -> {
                HttpGenerator generator = new HttpGenerator(directory, READERS, duration);
                return switch (lookups.requests()) {
                    case VARYING -> generator.http1(server.lookupUrl(), server.headers(), VARYING_HEADER);
                    case REPEATED -> generator.http1(server.lookupUrl(), server.headers(), "");
                    case HTTP_2 -> generator.http2(server.lookupUrl(), server.headers());
                };
            };
            load.run(warmUp);
            measure(product, server, load, "lookups of " + lookups.what(), table);
        }
    }

    private void register(Product product, int writers, Path directory, MedianTable table)
            throws IOException, InterruptedException {
        try (RegistryServer server = new RegistryServer(product, directory, false)) {
            server.start(1);
            RegistryServer.Registration request = server.registration();
            String script = REGISTRATIONS.formatted(request.method(), request.path(), request.type(), request.body());
            String what = "registrations from " + writers + (writers == 1 ? " client" : " clients");
            measure(
                    product,
                    server,
                    duration -> new HttpGenerator(directory, writers, duration).http1(server.url(), List.of(), script),
                    what,
                    table);
            double beforeUs = ProcFiles.cpuUs(server.pid());
            TimeUnit.SECONDS.sleep(AFTERWARDS_SECONDS);
            double cores = (ProcFiles.cpuUs(server.pid()) - beforeUs) / 1e6 / AFTERWARDS_SECONDS;
            table.add(
                    product.name(),
                    what + ": cores of the server in the " + AFTERWARDS_SECONDS + " s afterwards",
                    2,
                    cores);
        }
    }

    private void measure(Product product, RegistryServer server, Load load, String what, MedianTable table)
            throws IOException, InterruptedException {
        double beforeUs = ProcFiles.cpuUs(server.pid());
        HttpGenerator.Result result = load.run(seconds);
        double usedUs = ProcFiles.cpuUs(server.pid()) - beforeUs;
        table.add(product.name(), what + ": per s", 0, result.perSecond());
        table.add(product.name(), what + ": CPU for each, us", 0, usedUs / result.requests());
        table.add(product.name(), what + ": cores of the server", 2, usedUs / 1e6 / seconds);
        table.add(product.name(), what + ": cores of the generator", 2, result.cores());
    }

    private void rest(Product product, Path directory, MedianTable table) throws IOException, InterruptedException {
        try (RegistryServer server = new RegistryServer(product, directory, false)) {
            server.start(INSTANCES_AT_REST);
            TimeUnit.SECONDS.sleep(restSeconds);
            table.add(product.name(), "private memory at rest, MiB", 0, ProcFiles.anonymousMib(server.pid()));
            table.add(product.name(), "resident memory at rest, MiB", 0, ProcFiles.residentMib(server.pid()));
        }
    }
}
