package dev.rollcall.agent.server.runtime;

import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses where Netty unpacks its native libraries. Hardened hosts mount the temporary directory with {@code noexec}. */
public final class NativeLibraries {
    private static final String WORK_DIRECTORY = "io.netty.native.workdir";

    private NativeLibraries() {}

    /** Has to run before any class of Netty is used. */
    public static void chooseDirectory() {
        if (!isLinux() || System.getProperty(WORK_DIRECTORY) != null || System.getProperty("io.netty.tmpdir") != null) {
            return;
        }
        Stream.of(
                        System.getProperty("java.io.tmpdir"),
                        System.getenv("STATE_DIRECTORY"),
                        System.getenv("XDG_RUNTIME_DIR"),
                        "/dev/shm",
                        "/var/tmp",
                        System.getProperty("user.home"),
                        ".")
                .filter(Objects::nonNull)
                .filter(NativeLibraries::allowsPrograms)
                .findFirst()
                .ifPresent(directory -> System.setProperty(WORK_DIRECTORY, directory));
    }

    private static boolean allowsPrograms(String directory) {
        Path probe = Path.of(directory, ".rollcall-" + System.nanoTime());
        try {
            Files.createFile(probe, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            boolean executable = Files.isExecutable(probe);
            Files.delete(probe);
            return executable;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns a warning if the libraries for this system could not be loaded. */
    public static Optional<String> problem() {
        if (!isLinux() || Epoll.isAvailable()) {
            return Optional.empty();
        }
        return Optional.of("epoll is not available ("
                + Epoll.unavailabilityCause().getMessage() + "), so there are no unix sockets,"
                + " 'rollcall run --join' opens the client port, and DNS on a wildcard address responds only at the addresses of interfaces."
                + " On x86-64 and arm64, set ROLLCALL_JAVA_OPTS=-D" + WORK_DIRECTORY
                + "=DIRECTORY to a writable one without noexec");
    }

    private static boolean isLinux() {
        return "Linux".equals(System.getProperty("os.name"));
    }
}
