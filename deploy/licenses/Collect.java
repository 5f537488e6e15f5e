import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Writes a directory of licence texts for each third-party jar. Run in deploy, with the arguments INSTALLATION and OUTPUT. */
final class Collect {
    private static final Pattern LEGAL =
            Pattern.compile("(?i)(?!.*(\\.class|/)$).*(licen[sc]e|notice|copying|third-party|attribution).*");
    private static final String APACHE = "../LICENSE";

    /** The texts that jars lack, by a pattern for the start of their names. */
    private static final Map<String, List<String>> ADDED = Map.of(
            "hazelcast|jjwt|jspecify|picocli|prometheus|snakeyaml|vertx", List.of(APACHE),
            "jackson-dataformat|kubernetes|zjsonpatch", List.of(APACHE),
            "logback", List.of("licenses/logback.txt"),
            "netty", List.of(APACHE, "licenses/netty.txt"),
            "pcollections", List.of("licenses/pcollections.txt"),
            // The jar of Prometheus contains a shaded copy.
            "protobuf|prometheus-metrics-exposition-formats", List.of("licenses/protobuf.txt"),
            "re2j", List.of("licenses/re2j.txt"));

    public static void main(String[] args) throws IOException {
        Path output = Path.of(args[1]);
        try (Stream<Path> stale = Files.walk(Files.createDirectories(output))) {
            for (Path file : stale.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
        collectAll(Path.of(args[0], "lib"), output);
        collectAll(Path.of(args[0], "kubernetes"), output);
    }

    private static void collectAll(Path libraries, Path output) throws IOException {
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(libraries, "*.jar")) {
            for (Path jar : jars) {
                String name = jar.getFileName().toString().replaceFirst("\\.jar$", "");
                if (!name.startsWith("rollcall-")) {
                    collect(jar, Files.createDirectories(output.resolve(name)));
                }
            }
        }
    }

    private static void collect(Path jar, Path directory) throws IOException {
        boolean licensed = false;
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (LEGAL.matcher(entry.getName()).matches()) {
                    Path file = directory.resolve(entry.getName()).normalize();
                    if (!file.startsWith(directory.normalize())) {
                        throw new IOException(jar + " has an entry outside its root: " + entry.getName());
                    }
                    Files.createDirectories(file.getParent());
                    try (InputStream text = zip.getInputStream(entry)) {
                        Files.copy(text, file);
                    }
                    licensed |= file.getFileName().toString().startsWith("LICENSE");
                }
            }
        }
        for (Map.Entry<String, List<String>> added : ADDED.entrySet()) {
            if (jar.getFileName().toString().matches("(" + added.getKey() + ")-.*")) {
                for (String text : added.getValue()) {
                    String name = text.equals(APACHE) ? "Apache-2.0.txt" : Path.of(text).getFileName().toString();
                    Files.copy(Path.of(text), directory.resolve("LICENSE-" + name));
                    licensed = true;
                }
            }
        }
        if (!licensed) {
            throw new IOException(jar + " contains no licence text: add one in deploy/licenses/Collect.java");
        }
    }
}
