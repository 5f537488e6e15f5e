package dev.rollcall.agent.testing.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rollcall.agent.storeclient.Program;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test if the {@link NativeExecutable} has printed a sign of missing metadata, or of a failure of its runtime. Libraries often
 * log such an error and go on. JUnit applies this extension to all tests.
 */
public final class NativeErrors implements AfterEachCallback, AfterAllCallback {
    private static final Pattern SIGN = Pattern.compile("Missing\\w+RegistrationError|MissingResourceException"
            + "|ClassNotFoundException|NoClassDefFoundError|NoSuch(Method|Field)(Error|Exception)|InstantiationException"
            + "|UnsupportedFeatureError|ExceptionInInitializerError|UnsatisfiedLinkError|ServiceConfigurationError"
            + "|OutOfMemoryError|SegfaultHandler|Fatal error: ");
    private static final int EXCERPT_LINES = 25;

    /** How many bytes of each file have been scanned. */
    private static final Map<File, Long> SCANNED = new HashMap<>();

    private static final List<String> FOUND = new ArrayList<>();

    static {
        if (NativeExecutable.UNDER_TEST) {
            Program.observe((command, output) -> {
                if (command.contains(NativeExecutable.path().toString())) {
                    scan(command, output);
                }
            });
        }
    }

    /** Notes an error in the output of a process. It fails the test at its end, because a poll would ignore an exception. */
    public static synchronized void scan(Object source, String output) {
        if (NativeExecutable.UNDER_TEST) {
            excerpt(output).ifPresent(lines -> FOUND.add(source + ":\n" + lines));
        }
    }

    /** The first line with a sign, and those after it. */
    static Optional<String> excerpt(String output) {
        return output.lines()
                .dropWhile(SIGN.asPredicate().negate())
                .limit(EXCERPT_LINES)
                .reduce((lines, next) -> lines + "\n" + next);
    }

    /** Watches the file of a process that is about to start, if it has one. */
    static synchronized void watch(ProcessBuilder.Redirect output) {
        File file = output.file();
        if (file != null) {
            long end = scanFile(file, SCANNED.getOrDefault(file, 0L));
            SCANNED.put(file, output.type() == ProcessBuilder.Redirect.Type.APPEND ? end : 0);
        }
    }

    private static long scanFile(File file, long start) {
        if (!file.isFile() || file.length() <= start) {
            return start;
        }
        try (InputStream in = Files.newInputStream(file.toPath())) {
            in.skipNBytes(start);
            byte[] added = in.readAllBytes();
            scan(file, new String(added, UTF_8));
            return start + added.length;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static synchronized void assertNone() {
        SCANNED.keySet().removeIf(file -> !file.exists());
        SCANNED.replaceAll(NativeErrors::scanFile);
        String errors = FOUND.stream().distinct().collect(Collectors.joining("\n\n"));
        FOUND.clear();
        if (!errors.isEmpty()) {
            throw new AssertionError("errors of the native executable in " + errors);
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        assertNone();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        assertNone();
    }
}
