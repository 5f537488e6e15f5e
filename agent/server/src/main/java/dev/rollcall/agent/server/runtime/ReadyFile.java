package dev.rollcall.agent.server.runtime;

import io.vertx.core.Vertx;
import java.io.File;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the health check of the container image that the agent is ready. Does nothing outside that image. Thread-safe.
 *
 * <p>The check cannot ask a port, which may need TLS and a certificate, and a small container has no memory for a second JVM. So an
 * event loop renews the time of a file in memory, and {@code deploy/image/rollcall-ready} reads it.
 */
public final class ReadyFile {
    private static final Logger log = LoggerFactory.getLogger(ReadyFile.class);
    private static final long RENEWAL_MS = 3_000;

    private final @Nullable File file;
    private final AtomicBoolean decided = new AtomicBoolean();

    /** Deletes the file of an agent that was killed. */
    public ReadyFile() {
        String path = System.getenv("ROLLCALL_READY_FILE");
        file = path == null || path.isEmpty() ? null : new File(path);
        delete();
    }

    /** Creates the file, unless that was done before or the agent is stopping. Renews it while the agent is alive. */
    public void ready(Vertx vertx, BooleanSupplier isAlive) {
        if (file == null || decided.getAndSet(true)) {
            return;
        }
        try {
            file.createNewFile();
            vertx.setPeriodic(RENEWAL_MS, id -> {
                if (isAlive.getAsBoolean()) {
                    file.setLastModified(System.currentTimeMillis());
                }
            });
        } catch (IOException e) {
            log.warn("the container's health check will fail, because {} cannot be created: mount a tmpfs there", file);
        }
    }

    public void stopping() {
        decided.set(true);
        delete();
    }

    private void delete() {
        if (file != null) {
            file.delete();
        }
    }
}
