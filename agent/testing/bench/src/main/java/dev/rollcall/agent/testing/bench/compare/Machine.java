package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the machine and the products of a comparison. */
final class Machine {
    private static final double KIB_PER_GIB = 1 << 20;

    /** Variables that members inherit and that change how one of the products runs. */
    private static final List<String> SETTINGS = List.of(
            "ROLLCALL_JAVA_OPTS",
            "JAVA_TOOL_OPTIONS",
            "JDK_JAVA_OPTIONS",
            "GOGC",
            "GOMAXPROCS",
            "GOMEMLIMIT",
            "GODEBUG");

    private Machine() {}

    /** Returns lines for the head of the report. */
    static List<String> describe(Path directory, Product... products) throws InterruptedException {
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                Locale.ROOT,
                "%d cores (%s), %.0f GiB, %s %s, Java %s; load average before: %s",
                Runtime.getRuntime().availableProcessors(),
                field("/proc/cpuinfo", "model name"),
                Double.parseDouble("0" + field("/proc/meminfo", "MemTotal").replaceAll("\\D", "")) / KIB_PER_GIB,
                System.getProperty("os.name"),
                System.getProperty("os.version"),
                System.getProperty("java.version"),
                lines("/proc/loadavg")
                        .flatMap(line -> Stream.of(line.split(" ", -1)).limit(3))
                        .collect(Collectors.joining(" "))));
        lines.add("data in " + fileSystem(directory));
        for (Product product : products) {
            List<String> command =
                    product.command("n0", Path.of("DIR"), "http://127.0.0.1:A", "http://127.0.0.1:B", "n0=..,n1=..");
            lines.add(product.name() + ": " + product.version() + "; started as: " + String.join(" ", command));
        }
        SETTINGS.stream()
                .filter(name -> System.getenv(name) != null)
                .forEach(name -> lines.add("in the environment: " + name + "=" + System.getenv(name)));
        return lines;
    }

    private static String fileSystem(Path directory) {
        try {
            FileStore store = Files.getFileStore(directory);
            boolean inMemory = store.type().equals("tmpfs") || store.type().equals("ramfs");
            return store.type()
                    + (inMemory ? ", which is in memory: fsync costs nothing there, use another --dir" : "");
        } catch (IOException e) {
            return "an unknown file system";
        }
    }

    private static String field(String file, String name) {
        return lines(file)
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse("unknown");
    }

    private static Stream<String> lines(String file) {
        try {
            return Files.readAllLines(Path.of(file), StandardCharsets.ISO_8859_1).stream();
        } catch (IOException e) {
            return Stream.empty();
        }
    }
}
