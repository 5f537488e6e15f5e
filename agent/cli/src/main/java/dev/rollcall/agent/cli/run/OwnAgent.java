package dev.rollcall.agent.cli.run;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.transport.Transport;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client agent for one command, with the service in its flags. It is a process of its own, so it has the JVM options and the
 * orderly stop of any agent: SIGTERM drains and deregisters the service. It is started again if it ends.
 *
 * <p>It listens on a unix socket, which needs no free port and shows that the start has succeeded. Without Netty's native
 * transport it has the usual port instead, and counts as started after some seconds.
 */
public final class OwnAgent implements ProcessRegistration {
    private static final long POLL_MS = 20;
    private static final long START_WITHOUT_SOCKET_MS = 5_000;
    private static final long REGISTRATION_POLL_MS = 50;
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** An outage of the store delays the command by this time. */
    private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    /** The agent has ended before it listened, and has printed why. */
    public static final class NotStartedException extends RuntimeException {
        public final int exitCode;

        NotStartedException(int exitCode) {
            super("the agent has ended with exit code " + exitCode + ", so the command was not started");
            this.exitCode = exitCode;
        }
    }

    /**
     * The cluster of the agent.
     *
     * @param value of {@code --join}
     * @param invited whether it contains an invitation, which the list of processes must not show
     */
    public record Join(String value, boolean invited) {}

    private final Join join;
    private final List<String> flags;
    private final @Nullable Path dataDirectory;
    private final @Nullable String listenUrls;
    private final Consumer<String> report;
    private final CompletableFuture<Void> listening = new CompletableFuture<>();
    private final CountDownLatch stop = new CountDownLatch(1);
    private CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);
    private @Nullable ChildProcess agent;

    /**
     * @param dataDirectory null for a temporary one; with an invitation, for the default one, where the key outlasts the command
     * @param listenUrls null for no port
     */
    public OwnAgent(
            Join join,
            List<String> flags,
            @Nullable Path dataDirectory,
            @Nullable String listenUrls,
            Consumer<String> report) {
        this.join = join;
        this.flags = flags;
        this.dataDirectory = dataDirectory;
        this.listenUrls = listenUrls;
        this.report = report;
    }

    @Override
    public CompletableFuture<?> open() {
        Path directory;
        try {
            directory = dataDirectory == null
                    ? PrivateFiles.createTemporaryDirectory("rollcall-run-")
                    : Files.createDirectories(dataDirectory.toAbsolutePath());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(new UncheckedIOException(
                    "cannot create the directory " + e.getMessage() + " for the agent: set --data-dir", e));
        }
        ended = CompletableFuture.runAsync(() -> keepRunning(directory), task -> new Thread(task, "agent").start());
        return listening;
    }

    private void keepRunning(Path directory) {
        Backoff backoff = new Backoff(1_000, 30_000, new Random());
        try {
            do {
                int exitCode = runOnce(directory, backoff);
                if (listening.completeExceptionally(new NotStartedException(exitCode)) || stop.getCount() == 0) {
                    return;
                }
                report.accept("the agent has ended with exit code " + exitCode + "; starting it again");
            } while (!stop.await(backoff.nextDelayMs(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (dataDirectory == null) {
                delete(directory);
            }
        }
    }

    private int runOnce(Path directory, Backoff backoff) throws InterruptedException {
        Transport transport = Transport.nativeTransport();
        Path socket = transport != null && transport.available() ? directory.resolve("run.sock") : null;
        try (ChildProcess process = start(directory, socket)) {
            for (long ms = 0;
                    process.isAlive() && (socket == null ? ms < START_WITHOUT_SOCKET_MS : !Files.exists(socket));
                    ms += POLL_MS) {
                Thread.sleep(POLL_MS);
            }
            String refusal = socket == null || listening.isDone() ? null : awaitRefusal(socket, process);
            if (refusal != null) {
                listening.completeExceptionally(new IllegalStateException("the command was not started: " + refusal));
            } else if (process.isAlive()) {
                listening.complete(null);
                backoff.reset();
            }
            return process.exit().join();
        } catch (IOException e) {
            report.accept("cannot start the agent: " + e.getMessage());
            return 1;
        }
    }

    /** Returns why the store refuses a service; null if it accepts all, does not respond, or the agent does not tell. */
    private @Nullable String awaitRefusal(Path socket, ChildProcess process) throws InterruptedException {
        long deadline = System.nanoTime() + START_NANOS;
        boolean started = false;
        while (process.isAlive() && stop.getCount() > 0 && System.nanoTime() - deadline < 0) {
            List<JsonReader> services = services(socket);
            if (services != null) {
                for (JsonReader service : services) {
                    if (service.has("refusal")) {
                        return service.text("refusal");
                    }
                }
                if (services.stream().allMatch(service -> "registered".equals(service.text("state")))) {
                    return null;
                }
                if (!started) {
                    started = true;
                    deadline = System.nanoTime() + STORE_NANOS;
                }
            }
            Thread.sleep(REGISTRATION_POLL_MS);
        }
        return null;
    }

    /** Returns null while the agent starts, and no services if it does not show them. */
    private static @Nullable List<JsonReader> services(Path socket) {
        try {
            HttpResult response = HttpCall.get(socket, "/v1/agent", Duration.ofNanos(STORE_NANOS), MAX_RESPONSE_BYTES);
            return response.status() == 503 ? null : response.json().children("services");
        } catch (IOException e) {
            return null;
        }
    }

    private synchronized ChildProcess start(Path directory, @Nullable Path socket) throws IOException {
        List<String> urls = new ArrayList<>(listenUrls == null ? List.of() : List.of(listenUrls));
        if (socket != null) {
            Files.deleteIfExists(socket);
            urls.add("unix://" + socket);
        }
        List<String> command = new ArrayList<>(Launcher.rollcall());
        command.addAll(List.of("agent", "--role=client"));
        if (dataDirectory != null || !join.invited()) {
            command.add("--data-dir=" + directory);
        }
        if (!join.invited()) {
            command.add("--join=" + join.value());
        }
        if (!urls.isEmpty()) {
            command.add("--listen-client-urls=" + String.join(",", urls));
        }
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO().redirectInput(new File("/dev/null"));
        // systemd expects the notifications of the command.
        builder.environment().remove("NOTIFY_SOCKET");
        if (join.invited()) {
            builder.environment().remove("ROLLCALL_JOIN_FILE");
            builder.environment().put("ROLLCALL_JOIN", join.value());
        }
        ChildProcess started = ChildProcess.start(builder);
        agent = started;
        if (stop.getCount() == 0) {
            started.signal("TERM");
        }
        return started;
    }

    @Override
    public void processStarted() {
        // The checks of the agent find it.
    }

    @Override
    public synchronized CompletableFuture<?> drain() {
        if (stop.getCount() > 0 && agent != null) {
            agent.signal("TERM");
        }
        stop.countDown();
        return ended;
    }

    @Override
    public void close() {
        drain().join();
    }

    private void delete(Path directory) {
        try {
            PrivateFiles.deleteTree(directory);
        } catch (IOException | UncheckedIOException e) {
            report.accept("cannot delete " + directory + ": " + e.getMessage());
        }
    }
}
