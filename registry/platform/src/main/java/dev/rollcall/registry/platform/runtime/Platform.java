package dev.rollcall.registry.platform.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The runtime of this process. The default methods describe a JVM; the native executable provides another implementation. */
public interface Platform {
    /** A constant of the native executable, so its builder leaves out the code that only a JVM runs. */
    Platform CURRENT = ServiceLoader.load(Platform.class, Platform.class.getClassLoader())
            .findFirst()
            .orElseGet(() -> new Platform() {});

    /** Programs for which a JVM needs a shell or another program of the system. */
    enum Tool {
        /** Rollcall itself. */
        ROLLCALL,
        /** Runs its arguments in a new session, like {@code setsid}. */
        SESSION,
        /** Sends the signals that it reads to the process of its argument, and SIGTERM when its input ends. */
        WATCHDOG
    }

    /** Whether the process can load classes, and has the flags, notifications and diagnostic commands of a JVM. */
    default boolean isJvm() {
        return true;
    }

    /** Returns the size of the heap in the unit of all estimates of memory: bytes of objects whose references take four bytes. */
    default long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    /** Returns the number of processors that the control group allows. */
    default int processors() {
        return Runtime.getRuntime().availableProcessors();
    }

    /** Returns the command line of a tool, if the runtime contains it. */
    default Optional<List<String>> command(Tool tool) {
        return Optional.empty();
    }

    /** Returns the names in the JDK's public suffix list, an archive with an entry for each top-level domain. */
    default Set<String> topLevelDomains() throws IOException {
        Path list = Path.of(System.getProperty("java.home"), "lib", "security", "public_suffix_list.dat");
        try (ZipFile archive = new ZipFile(list.toFile())) {
            return archive.stream().map(ZipEntry::getName).collect(Collectors.toUnmodifiableSet());
        }
    }
}
