package dev.rollcall.registry.resolver;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Registers the services of this JVM with an agent, and follows the endpoints of other services. The application needs no
 * Vert.x code. One client is enough for a process; it is thread-safe, and all its threads are daemons.
 *
 * <pre>{@code
 * RollcallClient rollcall = RollcallClient.create(RollcallOptions.of("127.0.0.1:2379"));
 * rollcall.register(RegistrationOptions.of("orders", 8080));
 * rollcall.subscribe("payments", endpoints -> System.out.println(endpoints));
 *
 * rollcall.close(); // drains the instance; stop the server afterwards
 * }</pre>
 *
 * <p>For Spring Cloud Gateway, name this class in {@code @LoadBalancerClients(defaultConfiguration = RollcallInstances.class)},
 * and declare the client as a bean:
 *
 * <pre>{@code
 * class RollcallInstances {
 *     @Bean
 *     ServiceInstanceListSupplier instances(RollcallClient rollcall, Environment environment) {
 *         String service = LoadBalancerClientFactory.getName(environment);
 *         Sinks.Many<List<ServiceInstance>> lists = Sinks.many().replay().latest();
 *         rollcall.subscribe(service, endpoints -> lists.tryEmitNext(endpoints.stream()
 *                 .<ServiceInstance>map(e -> new DefaultServiceInstance(e.id(), service, e.address(), e.port(), false, e.meta()))
 *                 .toList()));
 *         return new ServiceInstanceListSupplier() {
 *             public String getServiceId() { return service; }
 *             public Flux<List<ServiceInstance>> get() { return lists.asFlux().take(1).timeout(Duration.ofSeconds(5)); }
 *         };
 *     }
 * }
 * }</pre>
 *
 * <p>For Armeria, pass this endpoint group to {@code WebClient.of(SessionProtocol.HTTP, group)}:
 *
 * <pre>{@code
 * class RollcallEndpointGroup extends DynamicEndpointGroup {
 *     RollcallEndpointGroup(RollcallClient rollcall, String service) {
 *         ServiceSubscription subscription = rollcall.subscribe(service, endpoints -> setEndpoints(endpoints.stream()
 *                 .map(e -> Endpoint.of(e.address(), e.port()).withWeight(e.weight()))
 *                 .toList()));
 *         whenClosed().thenRun(subscription::close);
 *     }
 * }
 * }</pre>
 */
public final class RollcallClient implements AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final RollcallOptions options;
    private final Vertx vertx;
    private final RegistrationRequests agent;
    /** Has a thread for each callback and each drain in progress, so one that blocks delays no other. */
    private final ExecutorService workers = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "rollcall-client");
        thread.setDaemon(true);
        return thread;
    });

    private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();

    // Guarded by this.
    private final Map<String, ServiceRegistration> registrations = new HashMap<>();
    private @Nullable RollcallResolver resolver;
    private boolean closed;

    private RollcallClient(RollcallOptions options) {
        this.options = options;
        this.vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(1)
                .setUseDaemonThread(true)
                // Otherwise Vert.x creates a temporary directory and a shutdown hook.
                .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
        this.agent = new RegistrationRequests(vertx.getOrCreateContext(), options);
    }

    /**
     * Creates a client, which connects when it is first used. Registrations use only the first agent of the options.
     *
     * @throws IllegalStateException if the application's version of Netty is too old
     */
    public static RollcallClient create(RollcallOptions options) {
        try {
            return new RollcallClient(Objects.requireNonNull(options, "options"));
        } catch (LinkageError e) {
            throw new IllegalStateException(
                    "cannot start Vert.x, probably because another dependency has selected an older Netty: import"
                            + " io.netty:netty-bom with the version that vertx-core asks for",
                    e);
        }
    }

    /**
     * Registers an instance, and keeps it registered. Blocks until the agent has responded. If the agent is unavailable, this
     * returns as well: the registration is retried in the background, and {@link ServiceRegistration#problem} has the reason.
     *
     * @throws RegistrationException if the agent refuses the instance, or its certificate cannot be verified
     * @throws IllegalStateException if this client is closed, or has an instance with the same service, address and port
     */
    public ServiceRegistration register(RegistrationOptions instance) {
        String id = instance.id().toLowerCase(Locale.ROOT); // agents ignore the case
        ServiceRegistration registration =
                new ServiceRegistration(agent, instance, options.zone(), ended -> forget(id, ended));
        synchronized (this) {
            requireOpen();
            if (registrations.putIfAbsent(id, registration) != null) {
                throw new IllegalStateException(id + " is already registered: close that registration first");
            }
        }
        try {
            registration.start();
        } catch (RuntimeException e) {
            forget(id, registration);
            throw e;
        }
        return registration;
    }

    private synchronized void forget(String id, ServiceRegistration registration) {
        registrations.remove(id, registration);
    }

    /**
     * Calls the callback with the endpoints of a service, first with the current list and then after each change. Does not
     * block. A list is complete, immutable and sorted by ID, and may be empty. While no agent responds, the last list stays valid.
     *
     * <p>Calls run one at a time and in order, on a thread that is no event loop. A slow callback skips lists and gets the latest.
     * An exception is logged. Neither affects other subscriptions or registrations.
     *
     * @param service a name, or a target such as {@code primary.db}, {@code web:grpc} or {@code db?zone=a}
     * @throws IllegalArgumentException if the name is blank
     * @throws IllegalStateException if this client is closed, or follows {@link RollcallOptions#maxServices} other services
     */
    public synchronized ServiceSubscription subscribe(String service, Consumer<List<ServiceEndpoint>> callback) {
        Objects.requireNonNull(callback, "callback");
        if (service.isBlank()) {
            throw new IllegalArgumentException("the service name is empty");
        }
        requireOpen();
        if (resolver == null) {
            resolver = RollcallResolver.create(vertx, options);
        }
        return resolver.subscribe(service, callback, workers);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /**
     * Drains all instances like {@link ServiceRegistration#close}, then ends the subscriptions and the threads. Subscriptions get
     * lists until the drain delays, which run at the same time, have passed.
     */
    @Override
    public void close() {
        boolean first;
        List<ServiceRegistration> open;
        RollcallResolver used;
        synchronized (this) {
            first = !closed;
            closed = true;
            open = List.copyOf(registrations.values());
            used = resolver;
        }
        if (first) {
            try {
                open.stream()
                        .map(registration -> CompletableFuture.runAsync(registration::close, workers))
                        .toList()
                        .forEach(CompletableFuture::join);
            } finally {
                Future<Void> unsubscribed = used == null ? Future.succeededFuture() : used.close();
                unsubscribed.onComplete(done -> {
                    workers.shutdown();
                    vertx.close().onComplete(ended -> terminated.complete(true));
                });
                var unused = terminated.completeOnTimeout(false, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            }
        }
        terminated.join();
    }
}
