package dev.rollcall.deploy.nativeimage;

import dev.rollcall.agent.adapters.http.operator.DiagnosticsRoutes;
import dev.rollcall.agent.server.Main;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.deploy.nativeimage.Invocation.Role;
import dev.rollcall.registry.platform.process.Signals;
import dev.rollcall.registry.platform.runtime.SystemAuthorities;
import dev.rollcall.registry.platform.settings.EnvFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.management.JMException;
import org.graalvm.nativeimage.RuntimeOptions;

/** The entry point of the native executable. It prepares the process as the launcher script does, and calls {@link Main}. */
public final class NativeMain {
    private static final String SQLITE = "libsqlitejdbc.so";

    /** A template can follow this many services. */
    private static final long FILES_OF_TEMPLATE = 1_000;

    /** Those of Debian, Red Hat, SUSE and Alpine. */
    private static final List<String> CA_BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private NativeMain() {}

    public static void main(String[] words) {
        Libc.holdClosedStreams();
        List<String> args = List.of(words);
        try {
            switch (args.size() < 2 ? "" : args.get(0)) {
                case Tools.SESSION -> System.exit(Tools.session(2));
                case Tools.HOLD -> System.exit(Tools.hold(args));
                case Tools.WATCHDOG -> System.exit(Tools.watchdog(Integer.parseInt(args.get(1))));
                case Tools.SUPERVISE -> {
                    System.setProperty("rollcall.program", args.get(1));
                    args = args.subList(2, args.size());
                }
                default -> runWithoutMain(invocation(args));
            }
            prepare(invocation(args));
        } catch (IOException | IllegalArgumentException e) {
            report(String.valueOf(e.getMessage()));
            System.exit(1);
        }
        Main.main(args.toArray(String[]::new));
    }

    private static Invocation invocation(List<String> args) {
        return new Invocation(args, EnvFile.variables(System.getenv()));
    }

    /** Returns only if this process has to run {@link Main}. */
    private static void runWithoutMain(Invocation invocation) throws IOException {
        if (invocation.is("archive")) {
            report("the native executable needs no class-data archive");
            System.exit(0);
        }
        if (Tools.EXECUTABLE.isEmpty()) {
            return;
        }
        if (invocation.is("run")) {
            System.exit(new Parent().superviseProgram());
        }
        if (Libc.getpid() == 1
                && (invocation.is("template") || invocation.has("enable-script-checks", "config-file"))) {
            System.exit(new Parent().collectOrphans());
        }
    }

    private static void prepare(Invocation invocation) {
        JavaOptions options = JavaOptions.parse(invocation.variables().getOrDefault(JavaOptions.VARIABLE, ""));
        if (!options.unsupported().isEmpty()) {
            report(JavaOptions.VARIABLE + ": the native executable ignores " + String.join(" ", options.unsupported()));
        }
        configureLibraries();
        if (!options.properties().containsKey("javax.net.ssl.trustStore")) {
            CA_BUNDLES.stream()
                    .filter(file -> Files.isReadable(Path.of(file)))
                    .findFirst()
                    .ifPresent(file -> System.setProperty(SystemAuthorities.BUNDLE, file));
        }
        options.properties().forEach(System::setProperty);
        RuntimeOptions.set("PrintGC", options.logsCollections());
        Role role = invocation.role();
        MemoryPlan plan = MemoryPlan.of(role, ControlGroup.ofThisProcess().memoryBytes(), options);
        Libc.mallopt(Libc.M_ARENA_MAX, 2);
        if (plan.frugal()) {
            Libc.mallopt(Libc.M_MMAP_THRESHOLD, 128 << 10);
            Libc.mallopt(Libc.M_TRIM_THRESHOLD, 128 << 10);
        }
        Substitutions.poolsHeapBuffers = !plan.frugal();
        HeapSizer.start(plan);
        // The program of a template expects the caller's limit.
        Libc.raiseOpenFiles(invocation.is("template") ? FILES_OF_TEMPLATE : Long.MAX_VALUE);
        handleSignalsLikeJvm();
        if (role != Role.COMMAND) {
            // An agent replaces this stream with its log, which limits the rate of lines.
            PrintStream out = System.out;
            Signals.handle("QUIT", () -> printThreads(out));
            if (invocation.has("services-file", "config-file", "config-dir")) {
                // A signal that nohup has made the process ignore would get no handler.
                Libc.signal(Libc.SIGHUP, Libc.SIG_DFL);
            }
        }
    }

    /**
     * {@code VMRuntime.initialize} would do this. It is never called, because it also freezes the options that {@link HeapSizer}
     * changes.
     */
    private static void handleSignalsLikeJvm() {
        for (String name : List.of("HUP", "INT", "TERM")) {
            Signals.handle(name, () -> System.exit(Libc.SIGNALED + Libc.SIGNALS.indexOf(name)));
        }
        // The write fails instead. Other programs would inherit an ignored signal, but do not inherit a handler.
        List.of("PIPE", "XFSZ").forEach(name -> Signals.handle(name, () -> {}));
    }

    private static void configureLibraries() {
        System.setProperty("sun.misc.unsafe.memory.access", "allow");
        System.setProperty("io.netty.leakDetection.level", "disabled");
        System.setProperty("io.netty.jfr.enabled", "false");
        System.setProperty("io.netty.handler.ssl.noOpenSsl", "true");
        System.setProperty("picocli.converters.excludes", "java.sql.*");
        // The executable contains the authorities that its builder trusted. Those of the system are newer.
        Stream.of("/etc/ssl/certs/java/cacerts", "/etc/pki/java/cacerts")
                .filter(file -> Files.isReadable(Path.of(file)))
                .findFirst()
                .ifPresent(file -> System.setProperty("javax.net.ssl.trustStore", file));
        // The default is the working directory.
        System.setProperty("java.library.path", "/usr/lib");
        // Without installed libraries, SQLite and Netty unpack theirs.
        Tools.EXECUTABLE
                .map(Path::getParent)
                .map(directory ->
                        directory.endsWith("bin") ? directory.resolveSibling("lib") : directory.resolve("lib"))
                .filter(lib -> Files.isRegularFile(lib.resolve(SQLITE)))
                .ifPresent(lib -> {
                    System.setProperty("java.library.path", lib.toString());
                    System.setProperty("org.sqlite.lib.path", lib.toString());
                    System.setProperty("org.sqlite.lib.name", SQLITE);
                });
    }

    private static void printThreads(PrintStream out) {
        try {
            out.println(DiagnosticsRoutes.threads());
        } catch (JMException e) {
            report("cannot list the threads: " + e.getMessage());
        }
    }

    static void report(String problem) {
        System.err.println("rollcall: " + PlainText.escape(problem));
    }
}
