package dev.rollcall.agent.server.join;

import dev.rollcall.agent.storeclient.ConnectionAdmission;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Member;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a client agent at one store. It asks each new connection for its store. If that is not certainly the followed one,
 * it asks all endpoints, lets {@link StoreChoice} decide, and refuses the endpoints of other stores. An endpoint that does
 * not tell its store is used. Runs on one event loop.
 */
public final class StoreGuard implements ConnectionAdmission {
    private static final Logger log = LoggerFactory.getLogger(StoreGuard.class);
    /** With a review every 10 s, these take five minutes. */
    private static final int REVIEWS_PER_ROUND = 30;

    private final Context context;
    private final Upstream upstream;
    private final List<StoreEndpoint> join;
    private final UnaryOperator<Backend> asAgent;
    private final StoreChoice choice = new StoreChoice();
    /** Endpoints of {@code --join} that have responded as a member of the followed store, with its id. */
    private final Map<StoreEndpoint, Long> confirmed = new HashMap<>();

    private final @Nullable Path savedAuthentication;
    /** Endpoints that are refused because their store lacks the users that an earlier run of this agent has seen. */
    private final Set<StoreEndpoint> withoutUsers = new HashSet<>();

    private Set<StoreEndpoint> reported = Set.of();
    private long reviews;

    /**
     * @param join the endpoints that the operator has named
     * @param asAgent adds the credentials of this agent
     * @param savedAuthentication the file that says that the store of the last run had authentication; null if it had none
     */
    public StoreGuard(
            Vertx vertx,
            Upstream upstream,
            List<StoreEndpoint> join,
            UnaryOperator<Backend> asAgent,
            @Nullable Path savedAuthentication) {
        this.savedAuthentication = savedAuthentication;
        this.context = vertx.getOrCreateContext();
        this.upstream = upstream;
        this.join = join;
        this.asAgent = asAgent;
    }

    @Override
    public Future<Void> check(StoreEndpoint endpoint, Backend connection) {
        Promise<Void> result = Promise.promise();
        context.runOnContext(v -> query(endpoint, connection)
                .compose(
                        this::admit,
                        cause -> isLost(cause) || reported.contains(endpoint) || withoutUsers.contains(endpoint)
                                ? Future.failedFuture(cause)
                                : Future.succeededFuture())
                .onComplete(result));
        return result.future();
    }

    /** A slow endpoint is left to the failover, and {@link #review} asks it again. */
    private static boolean isLost(Throwable cause) {
        return cause instanceof EtcdException error
                && error.code() == EtcdError.TIMEOUT.code()
                && !EtcdError.TIMEOUT.matches(error)
                && !EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(error);
    }

    private Future<Void> admit(StoreView view) {
        if (choice.confirm(view)) {
            return Future.succeededFuture();
        }
        if (choice.followed() == null && coversJoin(view)) {
            choice.choose(List.of(view), true);
            return Future.succeededFuture();
        }
        return survey(view)
                .compose(chosen -> isOf(chosen, view)
                        ? Future.succeededFuture()
                        : Future.failedFuture(
                                choice.isNew(view)
                                        ? "belongs to another store, which is newly founded: restart this agent to use it"
                                        : "belongs to another store than " + chosen.endpoint()));
    }

    /** An etcd that is founded again has the same ids. */
    private boolean isOf(StoreView chosen, StoreView view) {
        return chosen.isSameCluster(view) && !choice.isNew(view);
    }

    private boolean coversJoin(StoreView view) {
        Stream<StoreEndpoint> members = view.members().stream().flatMap(MemberDiscovery::clientEndpoints);
        return Stream.concat(Stream.of(view.endpoint()), members).toList().containsAll(join);
    }

    /**
     * Asks the endpoints of {@code --join} that the followed store does not list and that have not responded as its members, and every
     * few minutes all of them, because another store may have appeared there. A listed one is also asked before it is used.
     *
     * @param members the current members of the followed store
     */
    void review(List<Member> members) {
        context.runOnContext(v -> {
            choice.membersChanged(members);
            confirmed.values().retainAll(members.stream().map(Member::getID).toList());
            boolean all = ++reviews % REVIEWS_PER_ROUND == 0;
            List<StoreEndpoint> listed =
                    members.stream().flatMap(MemberDiscovery::clientEndpoints).toList();
            if (all) {
                confirmed.clear();
            }
            StoreView followed = choice.followed();
            if (followed != null && followed.isAnonymous()) {
                review(followed.endpoint());
            }
            if (join.size() > 1) {
                join.stream()
                        .filter(endpoint -> !confirmed.containsKey(endpoint))
                        .filter(endpoint -> all || reported.contains(endpoint) || !listed.contains(endpoint))
                        .forEach(this::review);
            }
        });
    }

    private void review(StoreEndpoint endpoint) {
        query(endpoint).onSuccess(view -> {
            if (choice.confirm(view) && !reported.contains(endpoint)) {
                confirmed.put(endpoint, view.memberId());
            } else {
                survey(view);
            }
        });
    }

    /** Asks all other endpoints, and returns a view of the store to follow. */
    private Future<StoreView> survey(StoreView known) {
        List<Future<StoreView>> queries = upstream.endpoints().stream()
                .map(endpoint -> endpoint.equals(known.endpoint()) ? Future.succeededFuture(known) : query(endpoint))
                .toList();
        return VertxEventLoop.completeOn(context, Future.join(queries).otherwiseEmpty())
                .map(all ->
                        choose(Stream.concat(Stream.of(known), queries.stream().map(Future::result))
                                .filter(Objects::nonNull)
                                .distinct()
                                .toList()));
    }

    private StoreView choose(List<StoreView> views) {
        @Nullable StoreView before = choice.followed();
        boolean complete = views.stream().map(StoreView::endpoint).toList().containsAll(join);
        StoreView chosen = choice.choose(views, complete);
        List<StoreView> others =
                views.stream().filter(view -> !isOf(chosen, view)).toList();
        if (before != null && !chosen.isSameCluster(before)) {
            log.warn("following the store at {} instead of the one that was at {}", chosen, before);
            confirmed.clear();
            upstream.endpoints().forEach(upstream::checkAgain);
        }
        others.forEach(view -> upstream.checkAgain(view.endpoint()));
        report(chosen, others, views.contains(chosen));
        return chosen;
    }

    private void report(StoreView chosen, List<StoreView> others, boolean responds) {
        Set<StoreEndpoint> endpoints = others.stream().map(StoreView::endpoint).collect(Collectors.toSet());
        if (endpoints.equals(reported)) {
            return;
        }
        reported = endpoints;
        if (others.isEmpty()) {
            log.info("all endpoints that respond belong to one store again");
            return;
        }
        if (!responds && others.stream().allMatch(choice::isNew)) {
            log.warn(
                    "the store at {} is newly founded: this agent keeps its lists and waits for the one that was at {}."
                            + " Start the voters with their data directories, or restore a backup; to use the new store,"
                            + " restart this agent",
                    others.stream().map(StoreView::toString).collect(Collectors.joining(", ")),
                    chosen);
            return;
        }
        log.warn(
                "--join names two different stores: this agent {} the one at {} and ignores the one at {}. If that was"
                        + " founded by mistake, stop it and add its machine as a member with an empty data directory;"
                        + " if it is the right one, restart this agent with only its endpoints in --join",
                responds ? "uses" : "waits for",
                chosen,
                others.stream().map(StoreView::toString).collect(Collectors.joining(", ")));
    }

    private Future<StoreView> query(StoreEndpoint endpoint) {
        return query(endpoint, upstream.unchecked(endpoint)).onComplete(done -> upstream.release(endpoint));
    }

    /** Completes on the loop of this guard, also if a login that another loop has started completes the calls. */
    private Future<StoreView> query(StoreEndpoint endpoint, Backend backend) {
        return VertxEventLoop.completeOn(context, StoreView.query(endpoint, asAgent.apply(backend)))
                .compose(view -> requireUsers(view, backend).map(view));
    }

    /** A restart accepts a newly founded store, unless the agent would lose its authentication by that. */
    private Future<Void> requireUsers(StoreView view, Backend backend) {
        StoreView followed = choice.followed();
        boolean inDoubt =
                savedAuthentication != null && view.beganEmpty() && (followed == null || !view.continues(followed));
        Future<Boolean> users = inDoubt
                ? VertxEventLoop.completeOn(context, StoreView.knowsUsers(backend))
                : Future.succeededFuture(true);
        return users.compose(known -> {
            if (known) {
                withoutUsers.remove(view.endpoint());
                return Future.succeededFuture();
            }
            if (withoutUsers.add(view.endpoint())) {
                log.warn(
                        "the store at {} shows no users, but the store of this agent had authentication: this agent keeps its lists"
                                + " and waits. Start the voters with their data directories, or restore a backup; to use the store"
                                + " without authentication, delete {} and restart this agent",
                        view,
                        savedAuthentication);
            }
            return Future.failedFuture("belongs to another store, which has no users");
        });
    }
}
