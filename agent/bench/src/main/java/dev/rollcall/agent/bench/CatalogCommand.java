package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.CatalogBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "catalog",
        description = "Measures filtered queries to an agent with many instances, with and without its index.",
        footer = {"", "Example: rollcall bench catalog --instances 1000,10000"})
final class CatalogCommand extends ServersCommand {
    private static final int MAX_INSTANCES = 1_000_000;

    @Option(
            names = "--instances",
            paramLabel = "N",
            split = ",",
            hideParamSyntax = true,
            description = "numbers of instances, ascending (default: 10000,100000)")
    private List<Integer> instances = List.of(10_000, 100_000);

    @Override
    void validate() {
        int before = 0;
        for (int size : instances) {
            refuseIf(size <= before || size > MAX_INSTANCES, "--instances: ascending numbers up to 1,000,000 expected");
            before = size;
        }
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        try (CatalogBenchmark benchmark = new CatalogBenchmark(directory, rollcall)) {
            out().print(benchmark.run(instances, err()::println));
        }
    }
}
