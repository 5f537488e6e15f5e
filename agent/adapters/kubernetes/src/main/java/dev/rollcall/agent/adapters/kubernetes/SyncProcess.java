package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the sync until the process is stopped. */
final class SyncProcess {
    private static final int IDLE_SECONDS = 60;
    private static final int WORKERS = 10;

    private SyncProcess() {}

    /**
     * @param listen null for no server
     * @throws IllegalArgumentException if an option is invalid
     */
    static void run(
            SyncOptions options,
            @Nullable Path kubeconfig,
            @Nullable Authority listen,
            Function<Vertx, Backend> backends) {
        HostResolver.shortenJvmCache();
        KubernetesClient client = KubeClients.create(kubeconfig);
        Vertx vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(1)
                .setWorkerPoolSize(WORKERS)
                .setUseDaemonThread(true)
                .setAddressResolverOptions(HostResolver.vertxOptions())
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
        Backend backend = backends.apply(vertx);
        EventLoop loop = new VertxEventLoop(vertx);
        Sync sync = loop.call(() -> Future.succeededFuture(
                        new Sync(loop, client, new EtcdKeyValue(new EtcdClient(vertx, backend)), options)))
                .await();

        if (listen != null) {
            loop.call(() -> serve(vertx, listen, sync.status())).await();
        }
        Runnable stop = () -> {
            loop.call(sync::close).await();
            // As for an agent, SIGTERM is a normal end.
            Runtime.getRuntime().halt(0);
        };
        Thread hook = new Thread(stop, "sync-shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            new ClusterWatch(client, options, sync).run();
        } finally {
            Runtime.getRuntime().removeShutdownHook(hook);
        }
    }

    private static Future<HttpServer> serve(Vertx vertx, Authority address, SyncStatus status) {
        return vertx.createHttpServer(new HttpServerOptions().setIdleTimeout(IDLE_SECONDS))
                .requestHandler(status::handle)
                .listen(address.port(), address.host())
                .recover(cause -> Future.failedFuture(
                        new IllegalArgumentException("--listen " + address + ": " + cause.getMessage())));
    }
}
