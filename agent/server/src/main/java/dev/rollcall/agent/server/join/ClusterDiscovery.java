package dev.rollcall.agent.server.join;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.store.membership.ClusterIdentity;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the members of a new cluster through another cluster. Each one writes its peer URLs there, and waits until the wanted
 * number of members has done so. The first ones form the cluster. Keys and values as in {@code
 * server/etcdserver/api/v3discovery/discovery.go} in etcd.
 */
public final class ClusterDiscovery {
    private static final Logger log = LoggerFactory.getLogger(ClusterDiscovery.class);
    private static final long RETRY_MS = 500;
    private static final long TIMEOUT_S = 10;

    private final AgentConfig config;
    private final String prefix;
    private final String ownKey;
    private final EtcdClient client;

    private ClusterDiscovery(AgentConfig config, AgentConfig.DiscoveryService service, EtcdClient client) {
        this.config = config;
        this.client = client;
        this.prefix = "/_etcd/registry/" + service.token() + "/";
        List<String> urls = HttpUrl.sorted(config.cluster().bootstrap().initialAdvertisePeerUrls());
        this.ownKey = prefix + "members/" + Long.toHexString(ClusterIdentity.memberId(urls, service.token()));
    }

    /**
     * Returns the configuration with all members of the new cluster. Blocks until they are known.
     *
     * @throws StartException if the token is unknown or the cluster has enough other members
     */
    public static AgentConfig complete(Vertx vertx, AgentConfig config) {
        AgentConfig.DiscoveryService service = config.cluster().discovery();
        if (service == null) {
            return config;
        }
        List<StoreEndpoint> endpoints =
                service.endpoints().stream().map(StoreEndpoint::parse).toList();
        ClientOptions options = ClientOptions.DEFAULT.withTls(service.tls());
        Upstream upstream = new Upstream(vertx, endpoints, options, new Random());
        try {
            AgentConfig.Credentials user = service.user();
            EtcdClient client = new EtcdClient(
                    vertx, user == null ? upstream : new AuthenticatedBackend(upstream, user.user(), user.password()));
            Map<String, List<HttpUrl>> members = new ClusterDiscovery(config, service, client).await();
            log.info("found the members of the cluster: {}", members);
            return config.withBootstrap(config.cluster().bootstrap().creating(members));
        } finally {
            upstream.close();
        }
    }

    private Map<String, List<HttpUrl>> await() {
        String lastProblem = "";
        while (true) {
            String problem;
            try {
                List<KeyValue> members = register();
                int size = size();
                if (members.size() >= size) {
                    return parse(members.subList(0, size));
                }
                problem = members.size() + " of " + size + " members have started";
            } catch (ExecutionException | TimeoutException e) {
                problem = String.valueOf(e.getMessage());
            }
            if (!problem.equals(lastProblem)) {
                lastProblem = problem;
                log.info("waiting for the other members of the cluster: {}", problem);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
        }
    }

    /** Adds this member unless it is there, and returns all members in the order in which they were added. */
    private List<KeyValue> register() throws ExecutionException, TimeoutException {
        List<KeyValue> members = members();
        if (members.stream().noneMatch(this::isOwn)) {
            requireSpace(members);
            List<String> urls = config.cluster().bootstrap().initialAdvertisePeerUrls().stream()
                    .map(url -> config.identity().name() + "=" + url)
                    .toList();
            get(client.put(ownKey, String.join(",", urls)));
            members = members();
        }
        requireSpace(members.stream().takeWhile(member -> !isOwn(member)).toList());
        return members;
    }

    private void requireSpace(List<KeyValue> others) throws ExecutionException, TimeoutException {
        if (others.size() >= size()) {
            throw new StartException("discovery: cluster is full: --discovery-token is in use by "
                    + parse(others).keySet());
        }
    }

    private boolean isOwn(KeyValue member) {
        return member.getKey().toStringUtf8().equals(ownKey);
    }

    private List<KeyValue> members() throws ExecutionException, TimeoutException {
        return get(client.list(prefix + "members/")).pairs().stream()
                .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
                .toList();
    }

    private int size() throws ExecutionException, TimeoutException {
        String key = prefix + "_config/size";
        String size = get(client.get(key))
                .map(pair -> pair.getValue().toStringUtf8().strip())
                .orElseThrow(() -> new StartException(
                        "discovery: size key not found: write the number of voters to " + key + " first"));
        if (!size.matches("[1-9][0-9]{0,2}")) {
            throw new StartException(
                    "discovery: size key is bad: " + key + " is '" + size + "', not a number of voters");
        }
        return Integer.parseInt(size);
    }

    private static Map<String, List<HttpUrl>> parse(List<KeyValue> members) {
        Map<String, List<HttpUrl>> parsed = new LinkedHashMap<>();
        for (KeyValue member : members) {
            for (String part : member.getValue().toStringUtf8().strip().split(",", -1)) {
                int equals = part.indexOf('=');
                if (equals < 1) {
                    throw new StartException("discovery: " + member.getKey().toStringUtf8()
                            + " is not of the form name=http://host:port");
                }
                parsed.computeIfAbsent(part.substring(0, equals), name -> new ArrayList<>())
                        .add(HttpUrl.of(part.substring(equals + 1)));
            }
        }
        return parsed;
    }

    private static <T> T get(Future<T> future) throws ExecutionException, TimeoutException {
        try {
            return future.toCompletionStage().toCompletableFuture().get(TIMEOUT_S, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted", e);
        }
    }
}
