package dev.rollcall.registry.resolver;

import dev.rollcall.client.syntax.TargetText;
import dev.rollcall.client.wire.EndpointCache;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.FollowedList;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientBuilder;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.AddressResolver;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.endpoint.EndpointResolver;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Vert.x address resolver that lets an HTTP client send requests to services by name.
 *
 * <pre>{@code
 * RollcallResolver resolver = RollcallResolver.create(vertx, RollcallOptions.of("127.0.0.1:2379"));
 * HttpClient client = resolver.httpClientBuilder().build();
 * client.request(new RequestOptions().setServer(ServiceAddress.of("orders")).setURI("/"))
 * }</pre>
 *
 * <p>The first request for a service opens an event stream to an agent and waits for the first endpoint list. Each list
 * that the agent sends later takes effect with the next request. The streams to an agent share one HTTP/2 connection. If an agent
 * fails, the resolver connects to the next one and uses the last lists until new ones arrive. Errors never replace a
 * list, and the restart of an agent never empties one.
 *
 * <p>Requests are distributed by weight, stay in the zone of {@link RollcallOptions#withZone} while it has enough endpoints,
 * and avoid endpoints that fail. Call {@link #reportStatus} for each response, so that this includes endpoints that
 * return errors. {@link RollcallMetrics} exports the state to Micrometer.
 *
 * <p>Requests to a service without endpoints fail immediately with {@link NoEndpointsException}.
 */
public final class RollcallResolver implements AddressResolver<ServiceAddress> {

    /** Each open stream holds a connection. Vert.x allocates an array of this size for each server in use. */
    private static final int POOL_SIZE_PER_SERVER = 10_000;

    /** Vert.x also counts the requests whose connection is being opened, so a smaller queue would refuse a burst. */
    private static final int WAIT_QUEUE_PER_SERVER = POOL_SIZE_PER_SERVER;

    // What the feeds and the sources share.
    final Vertx vertx;
    final RollcallOptions options;
    final FollowedList.Settings settings;

    private final Context context;
    private final HttpClientAgent agentClient;
    private final List<Http2Source> sources;
    private final EndpointBalancer balancer;
    private final @Nullable EndpointCache cache;
    private final Map<String, ServiceFeed> feeds = new ConcurrentHashMap<>();
    private final List<ServiceFeed.Listener> listeners = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    private RollcallResolver(Vertx vertx, RollcallOptions options) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.options = options;
        this.balancer = new EndpointBalancer(options, this::traffic, System::nanoTime);
        Path directory = options.cacheDirectory();
        System.Logger log = new Slf4jLogger(ServiceFeed.class);
        this.cache = directory == null ? null : new EndpointCache(directory, options.cacheMaxAge(), log);
        this.agentClient = vertx.createHttpClient(new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false)
                .setConnectTimeout(Http2Source.CONNECT_TIMEOUT_MS)
                .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
                .setReadIdleTimeout((int)
                        Math.min(Integer.MAX_VALUE, options.silenceTimeout().toMillis())));
        this.sources = options.agentAddresses().stream()
                .map(agent -> new Http2Source(this, agent))
                .toList();
        var agents = new EventStream.Agents(
                sources, options.firstListTimeout(), options.silenceTimeout(), options.maxBackoff());
        this.settings = new FollowedList.Settings(agents, cache, log);
    }

    /**
     * Creates a resolver that runs until {@link #close()} or, if created in a verticle, until that is undeployed. It
     * connects immediately and retries without limit.
     */
    public static RollcallResolver create(Vertx vertx, RollcallOptions options) {
        RollcallResolver resolver = new RollcallResolver(vertx, options);
        resolver.context.runOnContext(v -> resolver.start());
        return resolver;
    }

    @Override
    public EndpointResolver<ServiceAddress, ?, ?, ?> endpointResolver(Vertx clientVertx) {
        return new ServiceEndpointResolver<>(this::feed, false);
    }

    /**
     * Returns a client builder with settings for gateways: this resolver with its load balancer, and per server up to 10,000
     * connections and 10,000 waiting requests (further requests fail immediately).
     *
     * <p>If a client cannot connect to an endpoint within 1.25 s, it tries the others, and then the standby. Attempts that time out
     * go on for 60 s, which is the default timeout of Vert.x. A connect timeout in the application's {@link HttpClientOptions}
     * applies instead. A client with another load balancer gets no retries and no standby.
     */
    public HttpClientBuilder httpClientBuilder() {
        HttpClientBuilder builder = vertx.httpClientBuilder()
                .with(new PoolOptions()
                        .setHttp1MaxSize(POOL_SIZE_PER_SERVER)
                        .setMaxWaitQueueSize(WAIT_QUEUE_PER_SERVER))
                .withAddressResolver(this)
                .withLoadBalancer(balancer);
        return ServiceClientBuilder.around(builder, this);
    }

    /**
     * Sends a request to a service. If its method is idempotent and the connection fails before the sender has a result, it is
     * sent once more, to another endpoint. Such repetitions are limited to about a fifth of the requests to the service.
     *
     * @param client from {@link #httpClientBuilder}
     * @param sender sends the whole request each time it is called, as {@code request -> request.send(body)} does
     */
    public <T> Future<T> send(
            HttpClient client, RequestOptions request, Function<HttpClientRequest, Future<T>> sender) {
        return options.resilience() && request.getServer() instanceof ServiceAddress
                ? new RetriedRequest(this, client, request, false).send(request, sender)
                : client.request(request).compose(sender);
    }

    /** Returns this resolver for a client that has its load balancer. */
    AddressResolver<ServiceAddress> withStandby() {
        return clientVertx -> new ServiceEndpointResolver<>(this::feed, true);
    }

    /**
     * Counts the status of a response, so that an endpoint that keeps returning errors gets no requests for a while. Vert.x
     * tells load balancers only whether there was a response.
     *
     * @param service service that the request was sent to
     */
    public void reportStatus(ServiceAddress service, HttpClientResponse response) {
        ServiceFeed feed = feeds.get(TargetText.key(service.name()));
        SocketAddress remote = response.request().connection().remoteAddress();
        if (feed != null && remote != null) {
            feed.traffic.returned(remote, response.statusCode(), System.nanoTime());
        }
    }

    /**
     * Starts to follow a service and completes with its endpoints, possibly none. A gateway can call it for all known
     * services before it reports that it is ready.
     */
    public Future<List<ServiceEndpoint>> endpoints(String service) {
        try {
            return feed(ServiceAddress.of(service).name()).firstList();
        } catch (NoEndpointsException refused) {
            return Future.failedFuture(refused);
        }
    }

    /** Closes all streams. Requests to services without a list fail from then on. */
    public Future<Void> close() {
        Promise<Void> done = Promise.promise();
        closed = true;
        context.runOnContext(v -> {
            feeds.values().forEach(feed -> feed.close(false));
            feeds.clear();
            // The lists end on their loop. After that, none is saved and no stream reports the closed connection.
            CompletableFuture<Void> ended =
                    CompletableFuture.runAsync(() -> {}, settings.agents().loop());
            Future.fromCompletionStage(cache == null ? ended : ended.thenCompose(none -> cache.written()), context)
                    .eventually(agentClient::close)
                    .onComplete(done);
        });
        return done.future();
    }

    /** Returns the state of all services that this resolver follows. */
    public List<ServiceStatus> services() {
        return feeds.values().stream()
                .map(ServiceFeed::status)
                .sorted(Comparator.comparing(ServiceStatus::service))
                .toList();
    }

    /** Adds a listener, which is also told about the current services. */
    void addFeedListener(ServiceFeed.Listener listener) {
        context.runOnContext(v -> {
            listeners.add(listener);
            feeds.values().stream().filter(feed -> !feed.isEmpty()).forEach(listener::hasEndpoints);
        });
    }

    private void start() {
        // The first request then does not wait for the handshake.
        sources.get(0).connect();
        if (cache != null) {
            vertx.setPeriodic(cache.touchPeriodMs(), timer -> {
                if (closed) {
                    vertx.cancelTimer(timer);
                } else {
                    cache.touch(feeds.values().stream().map(feed -> feed.list));
                }
            });
        }
    }

    /** Runs a task in the resolver's context, unless Vert.x is closed. */
    void execute(Runnable task) {
        try {
            context.runOnContext(v -> task.run());
        } catch (RejectedExecutionException vertxClosed) {
            endStreams();
        }
    }

    /** Opens a connection to an agent. */
    Future<HttpClientConnection> connect(HttpConnectOptions agent) {
        try {
            return agentClient.connect(agent);
        } catch (IllegalStateException clientClosed) {
            endStreams();
            return Future.failedFuture(clientClosed);
        }
    }

    /** Handles the end of the verticle or Vert.x instance that owns the resolver. The streams have a thread of their own, and would retry. */
    private void endStreams() {
        feeds.values().forEach(feed -> feed.list.close(false));
    }

    ServiceTraffic traffic(String service) {
        ServiceFeed feed = feeds.get(TargetText.key(service));
        return feed != null ? feed.traffic : new ServiceTraffic(options.ejection());
    }

    private ServiceFeed feed(String service) {
        ServiceFeed known = feeds.get(TargetText.key(service));
        return known != null ? known : follow(service);
    }

    private synchronized ServiceFeed follow(String name) {
        String service = TargetText.key(name);
        if (closed) {
            throw new NoEndpointsException(service, "the resolver is closed");
        }
        ServiceFeed known = feeds.get(service);
        if (known != null) {
            return known;
        }
        if (feeds.size() >= options.maxServices()) {
            evictUnusedFeed(service);
        }
        ServiceFeed feed = new ServiceFeed(service, this, listeners);
        feeds.put(service, feed);
        context.runOnContext(v -> feed.start());
        return feed;
    }

    /**
     * Removes the least recently used service without endpoints, so that requests for non-existent names cannot block
     * existing services. If there is none, it removes a target, because one service has any number of them.
     */
    private void evictUnusedFeed(String wanted) {
        String refusal = "cannot follow " + wanted + ": already following " + options.maxServices() + " services";
        var emptyFirst = Comparator.comparing(ServiceFeed::isEmpty).reversed();
        ServiceFeed unused = feeds.values().stream()
                .filter(feed -> feed.isEmpty() || TargetText.maySelect(feed.service))
                .min(emptyFirst.thenComparingLong(ServiceFeed::lastUsedNanos))
                .orElseThrow(() -> new NoEndpointsException(wanted, refusal));
        feeds.remove(unused.service);
        context.runOnContext(v -> unused.close(true));
    }
}
