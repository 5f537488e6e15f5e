package dev.rollcall.examples;

import io.vertx.core.http.HttpServer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Graceful shutdown on SIGTERM or Ctrl-C. */
final class ShutdownHook {

    private static final int GRACE_SECONDS = 30;
    private static final int TIMEOUT_SECONDS = 40;

    private ShutdownHook() {}

    /** Stops a server when the process is terminated, and delays the exit until its requests are complete. */
    static void install(HttpServer server) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server), "shutdown"));
    }

    private static void stop(HttpServer server) {
        try {
            server.shutdown(GRACE_SECONDS, TimeUnit.SECONDS).await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            System.err.println("requests are still running after " + TIMEOUT_SECONDS + " s, aborting them");
        }
    }
}
