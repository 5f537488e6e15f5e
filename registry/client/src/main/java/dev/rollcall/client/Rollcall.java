package dev.rollcall.client;

import dev.rollcall.client.wire.ClientInternal;
import dev.rollcall.client.wire.Daemons;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.Listing;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Registers the services of this JVM with an agent, and follows the endpoints of other services. One client is enough for a process. It
 * is thread-safe, its threads are daemons, and it installs no shutdown hook. After {@link #close}, its methods throw
 * {@link IllegalStateException}.
 *
 * <pre>{@code
 * Rollcall rollcall = Rollcall.builder().agents("127.0.0.1:2379").build();
 * rollcall.register(Instance.of("orders", 8080));
 *
 * Subscription payments = rollcall.subscribe("payments");
 * URI next = URI.create("http://" + payments.pick().authority() + "/pay");
 *
 * rollcall.close(); // drains the instance; stop the server afterwards
 * }</pre>
 */
public sealed class Rollcall implements AutoCloseable {
    final String zone;
    final System.Logger log;
    final List<HttpAgent> agents;
    final Executor workers = Daemons.workers("rollcall-client");
    private final TargetFeeds feeds;

    // Guarded by this.
    private final Map<String, Registration> registrations = new HashMap<>();
    private boolean closed;

    private Rollcall(RollcallBuilder options) {
        this.zone = options.zone;
        this.log = options.log;
        this.agents = options.agents.stream()
                .map(agent -> options.connect(agent, RegistrationRequests.TIMEOUT))
                .toList();
        this.feeds = new TargetFeeds(options, workers);
    }

    /** Returns a builder for the agent at {@code 127.0.0.1:2379}. */
    public static RollcallBuilder builder() {
        return new RollcallBuilder();
    }

    /**
     * Registers an instance, and keeps it registered. Blocks until the agent has responded. If the agent is unavailable, this returns as
     * well: the registration is retried in the background, and {@link Registration#problem} has the reason.
     *
     * @throws RegistrationException if the agent refuses the instance, or its certificate cannot be verified
     * @throws IllegalStateException if this client has an instance with the same service, address and port
     */
    public Registration register(Instance instance) {
        String id = instance.id().toLowerCase(Locale.ROOT); // agents ignore the case
        Registration registration = new Registration.Internal(this, instance);
        synchronized (this) {
            if (closed) {
                throw new IllegalStateException("the client is closed");
            }
            if (registrations.putIfAbsent(id, registration) != null) {
                throw new IllegalStateException(id + " is already registered: close that registration first");
            }
        }
        try {
            registration.start();
        } catch (RuntimeException e) {
            forget(registration);
            throw e;
        }
        return registration;
    }

    synchronized void forget(Registration registration) {
        registrations.values().remove(registration);
    }

    /**
     * Follows the endpoints of a target. Does not block. While no agent responds, the last list stays valid.
     *
     * @param target the name of a service, or a text such as {@code primary.db}, {@code web:grpc} or {@code db?zone=a}
     * @throws IllegalStateException if {@link RollcallBuilder#maxTargets} other targets have subscriptions
     */
    public Subscription subscribe(String target) {
        return subscribe(target, endpoints -> {});
    }

    /**
     * Also calls the callback, first with the current list and then after each change. A list is complete, immutable and sorted by ID,
     * and may be empty. Calls run one at a time and in order. A slow callback skips lists and gets the latest, and an exception is
     * logged. Neither affects other subscriptions or registrations.
     */
    public Subscription subscribe(String target, Consumer<List<Endpoint>> callback) {
        return feeds.subscribe(target, zone, Objects.requireNonNull(callback, "callback"));
    }

    /**
     * Returns the endpoints of a target, for callers that do not know their targets in advance. The first call starts to follow it, and
     * later ones are complete at once, with the same list object until a change. At {@link RollcallBuilder#maxTargets}, the least
     * recently used target gives way. The result fails like {@link Subscription#endpoints}.
     */
    public CompletableFuture<List<Endpoint>> lookup(String target) {
        return feeds.lookup(target);
    }

    /** Returns the registered names of all services, sorted. Like {@link #lookup}, only the first call waits for an agent. */
    public CompletableFuture<List<String>> services() {
        return feeds.services();
    }

    /** Calls the callback when the first list of {@link #services} has arrived, and after each change. */
    public void onServicesChanged(Runnable callback) {
        feeds.onServicesChanged(callback);
    }

    /** Drains all instances at the same time, like {@link Registration#close}, and then ends the subscriptions. */
    @Override
    public void close() {
        List<Registration> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(registrations.values());
        }
        open.stream()
                .map(registration -> CompletableFuture.runAsync(registration::close, workers))
                .toList()
                .forEach(CompletableFuture::join);
        agents.forEach(HttpAgent::close);
        feeds.close();
    }

    /** The class of all clients. */
    static final class Internal extends Rollcall implements ClientInternal<Endpoint> {
        Internal(RollcallBuilder options) {
            super(options);
        }

        @Override
        public CompletableFuture<Listing<Endpoint>> listing(String target) {
            return super.feeds.listing(target);
        }

        @Override
        public void onAnyChange(Runnable callback) {
            super.feeds.observers.add(callback);
        }
    }
}
