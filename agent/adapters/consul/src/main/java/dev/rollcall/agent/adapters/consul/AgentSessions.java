package dev.rollcall.agent.adapters.consul;

import dev.rollcall.agent.adapters.consul.RefusedOperation.Kind;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.core.store.mirror.LeaseKeeper;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sessions that depend on this agent, including those that it created before a restart. It renews those without a TTL, and
 * ends those whose health check fails. Thread-safe.
 */
public final class AgentSessions {
    /** Limit of the sessions. Each counts once for every {@link #UNIT_BYTES} of its record. */
    static final int MAX_SESSIONS = 10_000;

    private static final int UNIT_BYTES = 512;
    private static final Logger LOG = LoggerFactory.getLogger(AgentSessions.class);
    private static final long REVIEW_MS = 1_000;
    private static final int PARALLEL_MOVES = 32;
    /** Of this many reviews, one repeats the calls to the store that are not urgent. */
    private static final int REVIEWS_PER_POLL = 10;
    /** Reviews in which a restarted agent can register the checks of its sessions again. */
    private static final int GRACE_REVIEWS = 20;

    /** Limits of the test whether the sessions outlast a restart. A stop waits for it. */
    private static final int MAX_TESTED = 100;

    private static final long TEST_MS = 2_000;
    private static final int MAX_NAMED = 5;

    private final Vertx vertx;
    private final EventLoop loop;
    private final SessionUsers users;
    private final Lookup lookup;
    private final Catalog catalog;
    private final NodeChecks nodes;
    private final String node;
    private final Map<String, Tracked> sessions = new ConcurrentHashMap<>();
    private final AtomicInteger units = new AtomicInteger();
    private final long timer;
    private final AtomicInteger reviews = new AtomicInteger();
    /** Whether the sessions of the time before the restart are known or being read. */
    private final AtomicBoolean loading = new AtomicBoolean();

    /**
     * @param own the users of this agent
     * @param node name of this agent
     */
    public AgentSessions(
            Vertx vertx, List<EtcdClient> own, Lookup lookup, Catalog catalog, NodeChecks nodes, String node) {
        this.vertx = vertx;
        this.loop = new VertxEventLoop(vertx);
        this.users = new SessionUsers(vertx, own);
        this.lookup = lookup;
        this.catalog = catalog;
        this.nodes = nodes;
        this.node = node;
        this.timer = vertx.setPeriodic(1, REVIEW_MS, tick -> review());
    }

    /** Whether this agent has to renew a session or to observe its checks. */
    boolean isNeededBy(Session session) {
        return isRenewed(session) || !session.serviceChecks().isEmpty();
    }

    private boolean isRenewed(Session session) {
        return session.isBoundToAgent() && session.isKeptBy(node);
    }

    private static int units(Session session) {
        return 1 + session.encode().size() / UNIT_BYTES;
    }

    /** Fails if a check of a new session is missing or critical, or if there are too many sessions. */
    Future<Void> admit(Session session) {
        if (isNeededBy(session) && units.get() + units(session) > MAX_SESSIONS) {
            String reason = "too many sessions without a TTL or with checks of services (limit " + MAX_SESSIONS + ")";
            throw new RefusedOperation(Kind.BUSY, reason + ": add a TTL, or destroy sessions");
        }
        if (session.serviceChecks().isEmpty()) {
            return Future.succeededFuture();
        }
        return checks(session)
                .compose(state -> state.failure() == null
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RefusedOperation(Kind.FAILED_CHECK, state.failure())));
    }

    private Future<SessionChecks.State> checks(Session session) {
        if (lookup.freshness().isAtBest(Freshness.STALE)) {
            return Future.failedFuture(
                    new RefusedOperation(Kind.BUSY, "this agent has not loaded the health checks yet: try again"));
        }
        // Any record can claim a node, so the node itself and the registrations of this agent are searched first.
        return nodes.ownServices(session)
                .compose(names -> Future.all(names.stream().map(this::view).toList()))
                .compose(views -> checks(session, views.list()))
                .compose(own -> own.missing()
                        ? catalog.withInstancesOf(session.node()).compose(services -> checks(session, services))
                        : Future.succeededFuture(own));
    }

    private Future<ServiceView> view(String service) {
        return lookup.inspect(service).map(Lookup.Found::view);
    }

    private Future<SessionChecks.State> checks(Session session, List<ServiceView> services) {
        return nodes.of(session.node()).map(ofNode -> SessionChecks.of(session, services, ofNode));
    }

    /** Fails if no user of this agent may renew or end a session, whose creator has a token that will expire. */
    Future<Boolean> requireRenewable(Session session) {
        return SessionUsers.asAny(users.own, client -> Sessions.renew(client, session))
                .recover(cause -> {
                    String text = "Permission denied: this agent cannot renew or end the session (" + cause.getMessage()
                            + "): add a TTL and leave out checks of services, use a token of 'rollcall token create', or permit its --agent-user to write consul/";
                    return Future.failedFuture(
                            SessionUsers.isDenied(cause) ? new RefusedOperation(Kind.DENIED, text) : cause);
                });
    }

    /** Adds a new session, if it needs this agent. The credentials of its creator stay in memory only. */
    void add(Session session, @Nullable Backend creator) {
        track(session, 0, creator);
    }

    /** Adds a session that another agent or an earlier run has created, if it needs this agent and the limit allows it. */
    public void adopt(Session session) {
        if (units.get() + units(session) <= MAX_SESSIONS) {
            track(session, GRACE_REVIEWS, null);
        }
    }

    private void track(Session session, int graceReviews, @Nullable Backend creator) {
        if (!isNeededBy(session)) {
            return;
        }
        Tracked tracked = new Tracked(session, graceReviews, creator);
        if (sessions.putIfAbsent(session.id(), tracked) == null) {
            units.addAndGet(units(session));
            tracked.start();
        } else {
            users.release(creator);
        }
    }

    void remove(String id) {
        Tracked tracked = sessions.remove(id);
        if (tracked != null) {
            units.addAndGet(-units(tracked.session));
            tracked.close();
            users.release(tracked.creator);
        }
    }

    /** Loads the sessions of the time before the restart, and retries what has failed. Runs periodically. */
    public void review() {
        int count = reviews.getAndIncrement();
        boolean poll = count % REVIEWS_PER_POLL == 0;
        sessions.values().forEach(tracked -> tracked.review(poll));
        if ((poll || count < GRACE_REVIEWS) && loading.compareAndSet(false, true)) {
            Consumer<List<KeyValue>> adoptOwn = page -> Session.decodeAll(page)
                    .filter(session -> session.isOf(node) || session.isKeptBy(node))
                    .forEach(this::adopt);
            SessionUsers.asAny(
                            users.own, client -> Sessions.pages(client, false).forEach(adoptOwn))
                    // Most agents lack the permission for good, and each attempt would count as a refusal.
                    .onFailure(cause -> loading.set(EtcdError.PERMISSION_DENIED.matches(cause)))
                    .onFailure(
                            cause -> LOG.debug("Consul sessions: cannot read the sessions of this agent yet", cause));
        }
    }

    /**
     * Logs and returns a warning if a restart would end sessions, because only the credentials of their creators may renew them.
     * Never fails.
     */
    public Future<List<String>> warnOfRestart() {
        List<Session> renewed = sessions.values().stream()
                .filter(tracked -> isRenewed(tracked.session) && !tracked.hasFailed())
                .map(tracked -> tracked.session)
                .toList();
        if (renewed.isEmpty()) {
            return Future.succeededFuture(List.of());
        }
        // The next run lists all sessions to find its own.
        RangeRequest list =
                KeyRange.prefix(StoreKeys.SESSIONS).request().setCountOnly(true).build();
        return isDenied(client -> client.call(EtcdMethod.RANGE, list, RangeResponse.parser()))
                .compose(denied -> denied ? Future.succeededFuture(renewed) : notRenewable(renewed))
                .timeout(TEST_MS, TimeUnit.MILLISECONDS)
                .otherwise(List.of())
                .map(AgentSessions::warnOfEnd);
    }

    /** Tests one session at a time, because a refusal ends the stream of renewals. */
    private Future<List<Session>> notRenewable(List<Session> all) {
        List<Session> refused = new ArrayList<>();
        Future<?> tested = Future.succeededFuture();
        for (Session session : all.subList(0, Math.min(all.size(), MAX_TESTED))) {
            tested = tested.compose(previous ->
                    isDenied(client -> Sessions.renew(client, session)).map(denied -> denied && refused.add(session)));
        }
        return tested.map(done -> refused.size() == MAX_TESTED ? all : refused);
    }

    /** Whether the store refuses an operation to all users of this agent. Fails if it does not tell. */
    private <T> Future<Boolean> isDenied(Function<EtcdClient, Future<T>> operation) {
        return SessionUsers.asAny(users.own, operation)
                .map(false)
                .recover(cause ->
                        SessionUsers.isDenied(cause) ? Future.succeededFuture(true) : Future.failedFuture(cause));
    }

    private static List<String> warnOfEnd(List<Session> ending) {
        if (ending.isEmpty()) {
            return List.of();
        }
        String ids = ending.stream()
                .limit(MAX_NAMED)
                .map(session -> Json.encode(session.id()))
                .collect(Collectors.joining(", "));
        String more = ending.size() > MAX_NAMED ? " and " + (ending.size() - MAX_NAMED) + " more" : "";
        String warning = "a restart ends these Consul sessions and releases their locks, because no user of this agent"
                + " may renew them: " + ids + more
                + "; permit its --agent-user to read and write consul/ before it starts again";
        LOG.warn("handover: {}", warning);
        return List.of(warning);
    }

    /** Gives the sessions that this agent renews the time of a handover. The next run gives them their usual TTL again. Never fails. */
    public Future<Void> handOver(Duration time) {
        return time.isZero() ? Future.succeededFuture() : warnOfRestart().compose(warned -> extend(time));
    }

    private Future<Void> extend(Duration time) {
        if (time.toSeconds() <= Sessions.AGENT_TTL_SECONDS) {
            return Future.succeededFuture();
        }
        Queue<Tracked> rest = new ConcurrentLinkedQueue<>(sessions.values());
        rest.removeIf(tracked -> !isRenewed(tracked.session) || tracked.hasFailed());
        close();
        return Future.join(IntStream.range(0, PARALLEL_MOVES)
                        .mapToObj(worker -> Future.<Void>future(done -> handOver(rest, time, done)))
                        .toList())
                .mapEmpty();
    }

    private void handOver(Queue<Tracked> rest, Duration time, Promise<Void> done) {
        Tracked next = rest.poll();
        if (next == null) {
            done.complete();
        } else {
            next.move(Sessions.seconds(time)).onComplete(moved -> loop.run(() -> handOver(rest, time, done)));
        }
    }

    public void close() {
        vertx.cancelTimer(timer);
        sessions.values().forEach(Tracked::close);
    }

    /** A session and the subscriptions to the services that have its checks. */
    private final class Tracked {
        private final Session session;
        private final List<TableSubscription> subscriptions = new ArrayList<>();
        private @Nullable LeaseKeeper keeper;
        private int graceReviews;
        /** Null unless the session has checks of the node. */
        private @Nullable Runnable checkNode;

        private boolean failed;
        private boolean closed;

        private final @Nullable Backend creator;
        private final List<EtcdClient> clients;
        private final AtomicBoolean warned = new AtomicBoolean();
        private volatile boolean leasesChecked;

        /** Whether the session is adopted, and may still have the leases of a handover. */
        private final AtomicBoolean inherited;

        Tracked(Session session, int graceReviews, @Nullable Backend creator) {
            this.creator = creator;
            this.clients = users.acquire(creator);
            this.leasesChecked = graceReviews == 0 || session.lockDelayLease() == 0;
            this.session = session;
            this.graceReviews = graceReviews;
            this.inherited = new AtomicBoolean(graceReviews > 0 && isRenewed(session));
        }

        synchronized void start() {
            if (isRenewed(session) && !closed) {
                Supplier<Future<Long>> renewal = () -> SessionUsers.asAny(clients, this::renew)
                        .onFailure(this::warnIfDenied)
                        .map(alive -> alive ? Sessions.AGENT_TTL_SECONDS : 0L);
                keeper = new LeaseKeeper(loop, Sessions.AGENT_TTL_SECONDS, renewal, () -> remove(session.id()));
                loop.run(keeper::renewNow);
            }
            observe();
            endHandover();
        }

        synchronized boolean hasFailed() {
            return failed;
        }

        Future<Session> move(long ttlSeconds) {
            return SessionUsers.asAny(clients, client -> new SessionMove(client, session).to(ttlSeconds))
                    .onFailure(cause -> LOG.warn(
                            "Consul sessions: session {} may end early, because its TTL cannot be changed for a handover: {}",
                            Json.encode(session.id()),
                            cause.getMessage()));
        }

        /** With the TTL of a handover, the locks would outlast a crash of this agent for too long. */
        private void endHandover() {
            if (!closed && inherited.getAndSet(false)) {
                SessionUsers.asAny(clients, client -> client.timeToLive(session.lease(), false))
                        .onFailure(cause -> inherited.set(true))
                        .onSuccess(lease -> {
                            if (lease.getGrantedTTL() > Sessions.AGENT_TTL_SECONDS) {
                                move(Sessions.AGENT_TTL_SECONDS).onComplete(this::replaceWith);
                            }
                        });
            }
        }

        /** After a failure it is unknown which leases the session has, so the sessions are read again. */
        private void replaceWith(AsyncResult<Session> moved) {
            remove(session.id());
            if (moved.succeeded()) {
                adopt(moved.result());
            } else {
                loading.set(false);
            }
        }

        /** The record of an adopted session can name any lease, which this agent must not keep alive. */
        private Future<Boolean> renew(EtcdClient client) {
            Future<Boolean> own = leasesChecked
                    ? Future.succeededFuture(true)
                    : new SessionEnd(client, session).hasOnlyMarkers(session.lockDelayLease());
            return own.compose(checked -> {
                leasesChecked = checked;
                return checked ? Sessions.renew(client, session) : Future.succeededFuture(false);
            });
        }

        private void warnIfDenied(Throwable cause) {
            if (SessionUsers.isDenied(cause) && warned.compareAndSet(false, true)) {
                LOG.warn(
                        "Consul sessions: cannot renew session {}, which ends with its locks within {} s ({}): permit --agent-user to write consul/",
                        Json.encode(session.id()),
                        Sessions.AGENT_TTL_SECONDS,
                        cause.getMessage());
            }
        }

        /** Subscribes to the checks, as soon as they are registered. */
        private void observe() {
            if (!closed && subscriptions.isEmpty() && !session.serviceChecks().isEmpty()) {
                checks(session).onSuccess(this::observe);
            }
        }

        private synchronized void observe(SessionChecks.State state) {
            if (closed || !subscriptions.isEmpty()) {
                return;
            }
            if (state.failure() == null) {
                for (String name : state.services()) {
                    subscriptions.add(lookup.observe(name, (view, reset) -> changed(view, state.services())));
                }
                if (state.ofNode()) {
                    Runnable check = () -> changed(null, state.services());
                    subscriptions.add(nodes.list().subscribe(check));
                    checkNode = check;
                    check.run();
                }
            } else if (state.conclusive() || graceReviews-- <= 0) {
                fail(state.failure());
            }
        }

        /** @param view as delivered, because the check may pass again in the current snapshot; null for the node */
        private void changed(@Nullable ServiceView view, Set<String> services) {
            List<Future<ServiceView>> views = services.stream()
                    .map(name -> view != null && name.equals(view.name()) ? Future.succeededFuture(view) : view(name))
                    .toList();
            Future.all(views).compose(all -> checks(session, all.list())).onSuccess(state -> {
                if (state.failure() != null) {
                    fail(state.failure());
                }
            });
        }

        private synchronized void fail(String failure) {
            if (closed) {
                return;
            }
            failed = true;
            close();
            String id = Json.encode(session.id());
            end().onSuccess(ended -> LOG.info("Consul sessions: ended session {}: {}", id, Json.encode(failure)))
                    .onFailure(cause -> LOG.warn(
                            "Consul sessions: cannot end session {}, whose check has failed; retrying: {}",
                            id,
                            cause.getMessage()));
        }

        private Future<Void> end() {
            return SessionUsers.asAny(clients, client -> new SessionEnd(client, session).run())
                    .onSuccess(ended -> remove(session.id()));
        }

        synchronized void review(boolean poll) {
            if (failed) {
                var unused = end();
            }
            observe();
            if (poll) {
                endHandover();
            }
            if (poll && checkNode != null && !closed) {
                // The list of nodes is followed only while it is read.
                checkNode.run();
            }
            if (!poll || (keeper != null && !failed)) {
                return;
            }
            SessionUsers.asAny(clients, client -> client.timeToLive(session.lease(), false))
                    .onSuccess(lease -> {
                        if (lease.getTTL() < 0) {
                            remove(session.id());
                        }
                    });
        }

        /** Stops renewing and observing the session. */
        synchronized void close() {
            closed = true;
            subscriptions.forEach(TableSubscription::close);
            subscriptions.clear();
            if (keeper != null) {
                keeper.close();
            }
        }
    }
}
