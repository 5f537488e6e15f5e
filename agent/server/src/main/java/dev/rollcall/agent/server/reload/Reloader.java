package dev.rollcall.agent.server.reload;

import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.registry.core.register.ReloadResult;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.ConfigException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the configured services again and applies them, one reload at a time. Requests that arrive during a reload, or before
 * {@link #start}, share the next one. Thread-safe.
 */
public final class Reloader {
    private static final Logger log = LoggerFactory.getLogger(Reloader.class);
    private static final String RESULT_FILE = "rollcall-reload";

    private final Vertx vertx;
    private final ServiceSource source;
    private volatile boolean failed;
    private @Nullable Function<ServiceSource.Configured, Future<ReloadResult>> registry;
    private @Nullable Promise<Result> next;
    private boolean running;

    /** What a reload has changed, and the warnings about the files. */
    public record Result(ReloadResult services, List<String> warnings) {}

    public Reloader(Vertx vertx, ServiceSource source, Metrics metrics) {
        this.vertx = vertx;
        this.source = source;
        metrics.flag("rollcall_reload_failed", () -> failed)
                .help("1 if the last reload of the services files has failed.");
    }

    /** @param apply replaces the configured services, or fails and changes nothing */
    public synchronized void start(Function<ServiceSource.Configured, Future<ReloadResult>> apply) {
        registry = apply;
        runNext();
    }

    /** Completes on any thread. Fails with a {@link ConfigException} if the files are invalid. */
    public synchronized Future<Result> reload() {
        Promise<Result> shared = next == null ? Promise.promise() : next;
        next = shared;
        runNext();
        return shared.future();
    }

    /**
     * Reloads for SIGHUP. A signal has no response, so the systemd unit creates an empty file before it sends one, and waits for
     * the result in it.
     *
     * @param runtimeDirectory value of {@code RUNTIME_DIRECTORY}; null without systemd
     */
    public void reloadForSignal(@Nullable String runtimeDirectory) {
        // A drop-in can add directories to that of the unit.
        List<Path> waiting = Stream.ofNullable(runtimeDirectory)
                .flatMap(list -> Pattern.compile(":").splitAsStream(list))
                .map(directory -> Path.of(directory, RESULT_FILE))
                .filter(Files::isRegularFile)
                .toList();
        reload().onComplete(result -> {
            String line =
                    result.succeeded() ? "ok" : String.valueOf(result.cause().getMessage());
            waiting.forEach(file -> vertx.fileSystem()
                    .writeFile(file.toString(), Buffer.buffer(line + "\n"))
                    .onFailure(
                            cause -> log.warn("cannot tell systemd the result of the reload: {}", cause.getMessage())));
        });
    }

    private synchronized void runNext() {
        Promise<Result> promise = next;
        Function<ServiceSource.Configured, Future<ReloadResult>> apply = registry;
        if (running || promise == null || apply == null) {
            return;
        }
        running = true;
        next = null;
        List<String> warnings = new ArrayList<>();
        vertx.executeBlocking(() -> source.reload(warnings), false)
                .compose(apply)
                .map(services -> new Result(
                        services,
                        warnings.stream().map(Reloader::withoutPasswords).toList()))
                .recover(cause -> Future.failedFuture(
                        cause instanceof ConfigException || cause instanceof InvalidServiceException
                                ? new ConfigException(withoutPasswords(cause.getMessage() + "; nothing was changed"))
                                : cause))
                .andThen(this::report)
                .onComplete(result -> {
                    promise.handle(result);
                    finish();
                });
    }

    private synchronized void finish() {
        running = false;
        runNext();
    }

    private void report(@Nullable Result result, @Nullable Throwable failure) {
        failed = result == null;
        if (result == null) {
            log.error("reload failed: {}", failure == null ? "" : failure.getMessage());
            return;
        }
        result.warnings().forEach(warning -> log.warn("reload: {}", warning));
        ReloadResult services = result.services();
        log.info(
                "reloaded: added {}, changed {}, removed {}", services.added(), services.changed(), services.removed());
    }

    private static String withoutPasswords(String message) {
        return message.replaceAll("://[^/@\\s]+@", "://(hidden)@");
    }
}
