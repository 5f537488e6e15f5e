package dev.rollcall.agent.server.join;

import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.Member;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster's members in the endpoints of a client agent, so that it can fail over to members that {@code --join}
 * does not name. Refreshes the list every 10 s, or less often if the cluster has many agents.
 */
public final class MemberDiscovery {
    private static final Logger log = LoggerFactory.getLogger(MemberDiscovery.class);
    private static final long RETRY_MS = 500;
    private static final long INTERVAL_MS = 10_000;

    private final Vertx vertx;
    private final Upstream upstream;
    private final Backend backend;
    private final StoreGuard guard;
    private final LongPredicate isSelf;
    private final boolean enrolled;
    private final Backoff retries = new Backoff(10, INTERVAL_MS / 2, new Random());
    private volatile Future<List<Member>> last = Future.failedFuture("not read yet");
    private volatile Crowd crowd = Crowd.NONE;
    private volatile String seenAs = "";

    /**
     * @param backend reads the member list through {@code upstream}
     * @param isSelf whether a member id is one of this agent, which must not forward calls to itself
     * @param enrolled whether this agent has a key. It then uses TLS also at a voter that publishes http for older agents
     */
    public MemberDiscovery(
            Vertx vertx, Upstream upstream, Backend backend, StoreGuard guard, LongPredicate isSelf, boolean enrolled) {
        this.enrolled = enrolled;
        this.guard = guard;
        this.isSelf = isSelf;
        this.vertx = vertx;
        this.upstream = upstream;
        this.backend = backend;
    }

    public void start() {
        vertx.runOnContext(v -> refresh());
    }

    /** Returns the member list of the last or the running refresh, or reads it if that has failed. */
    public Future<List<Member>> members() {
        Future<List<Member>> known = last;
        return known.failed()
                ? MemberQuery.send(backend)
                : VertxEventLoop.completeOn(vertx.getOrCreateContext(), known);
    }

    /** Returns the number of agents that the members report. */
    public Crowd crowd() {
        return crowd;
    }

    /** Returns the address of this container's host if the member sees it in place of the container's; otherwise it is empty. */
    public String seenAs() {
        return seenAs;
    }

    private void refresh() {
        Future<List<Member>> read = MemberQuery.describe(backend).map(store -> {
            crowd = crowd.after(store.getAgents());
            upstream.adaptTo(crowd, store.hasAgents());
            seenAs = ContainerNat.HERE.seenAs(upstream.localAddress(), store.getCaller());
            return store.getMembersList();
        });
        last = read;
        read.onSuccess(members -> upstream.setMembers(endpoints(members, isLocal())))
                .onSuccess(guard::review)
                .onComplete(done -> {
                    if (done.succeeded()) {
                        retries.reset();
                    }
                    long delayMs = done.succeeded() ? INTERVAL_MS : RETRY_MS + retries.nextDelayMs();
                    vertx.setTimer(Math.max(delayMs, crowd.routineMs()), id -> refresh());
                });
    }

    /** Whether the current member runs on this host, so that loopback URLs in its member list are valid here. */
    private boolean isLocal() {
        String local = upstream.localAddress();
        return local != null && HostAddress.isLoopback(local);
    }

    private List<StoreEndpoint> endpoints(List<Member> members, boolean local) {
        return members.stream()
                .filter(member -> !member.getIsLearner() && !isSelf.test(member.getID()))
                .flatMap(MemberDiscovery::clientEndpoints)
                .map(endpoint -> enrolled ? endpoint.withTls() : endpoint)
                .filter(endpoint -> local || !HostAddress.isLoopback(endpoint.host()))
                .toList();
    }

    static Stream<StoreEndpoint> clientEndpoints(Member member) {
        return member.getClientURLsList().stream().flatMap(url -> {
            try {
                return Stream.of(StoreEndpoint.parse(url));
            } catch (IllegalArgumentException e) {
                // For example, the unix socket of an etcd server.
                log.debug("ignoring member URL {}: {}", url, e.getMessage());
                return Stream.empty();
            }
        });
    }
}
