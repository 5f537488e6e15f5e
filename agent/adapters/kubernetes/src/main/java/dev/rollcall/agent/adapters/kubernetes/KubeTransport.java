package dev.rollcall.agent.adapters.kubernetes;

import io.fabric8.kubernetes.client.vertx5.Vertx5HttpClientFactory;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.ext.web.client.WebClientOptions;

/** The HTTP transport of the Kubernetes client, with workarounds for connections that break during a request. */
final class KubeTransport extends Vertx5HttpClientFactory {
    private final int idleSeconds;

    /** @param vertx used for nothing else, because this replaces its exception handler */
    KubeTransport(Vertx vertx, int idleSeconds, Handler<Throwable> unhandled) {
        super(vertx);
        this.idleSeconds = idleSeconds;
        vertx.exceptionHandler(cause -> {
            // Fabric8 8.0.0 fails a request when its write fails, and again when the connection closes.
            // The caller already has the first failure.
            if (!"Promise already completed".equals(cause.getMessage())) {
                unhandled.handle(cause);
            }
        });
    }

    /** Like the instance that the client would create, this one uses the system's resolver and writes no files. */
    static Vertx createVertx() {
        System.setProperty("vertx.disableDnsResolver", "true");
        var noFiles = new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false);
        return Vertx.vertx(new VertxOptions().setUseDaemonThread(true).setFileSystemOptions(noFiles));
    }

    /** The client's own timeout ends with the headers of a response, so it would wait forever for the rest. */
    @Override
    protected void additionalConfig(WebClientOptions http, WebSocketClientOptions watches, PoolOptions pool) {
        http.setReadIdleTimeout(idleSeconds);
    }
}
