package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The executable that {@code -Drollcall.native=PATH} names. Tests then start it instead of the jar and its launcher. */
public final class NativeExecutable {
    private static final String FILE = System.getProperty("rollcall.native", "");

    public static final boolean UNDER_TEST = !FILE.isEmpty();

    /** Options of HotSpot that the executable does not need. */
    private static final Pattern TUNING = Pattern.compile(
            "-Xshare:.*|-XX:\\+?(UseSerialGC|ExitOnOutOfMemoryError|SurvivorRatio|TieredStopAtLevel).*");

    private NativeExecutable() {}

    public static Path path() {
        Path file = Path.of(FILE).toAbsolutePath();
        if (!Files.isRegularFile(file)) {
            throw new IllegalStateException(
                    "-Drollcall.native names no file: " + file + "; run mvn -B package -Pnative -DskipTests");
        }
        return file;
    }

    /** Starts a process. If the executable is under test, translates the JVM options for it, and watches the output files. */
    public static Process start(ProcessBuilder builder) throws IOException {
        if (UNDER_TEST) {
            builder.environment().computeIfPresent("ROLLCALL_JAVA_OPTS", (name, options) -> translate(options));
            NativeErrors.watch(builder.redirectOutput());
            NativeErrors.watch(builder.redirectError());
        }
        return builder.start();
    }

    /** Enlarges the heap so that an agent has the limits that it has on a JVM, whose references are smaller. */
    static String withEqualHeap(String options) {
        return Pattern.compile("-Xmx(\\d+)([mg])").matcher(options).replaceAll(size -> {
            long mib = Long.parseLong(size.group(1)) << (size.group(2).equals("g") ? 10 : 0);
            return "-Xmx" + mib * 4 / 3 + "m";
        });
    }

    private static String translate(String options) {
        return Stream.of(options.split(" "))
                .filter(TUNING.asMatchPredicate().negate())
                .map(option -> option.replace("-XX:MaxNewSize=", "-Xmn"))
                .collect(Collectors.joining(" "));
    }
}
