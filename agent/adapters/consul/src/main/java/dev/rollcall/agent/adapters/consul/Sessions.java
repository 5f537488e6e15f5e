package dev.rollcall.agent.adapters.consul;

import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangePages;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates, renews and ends sessions. A session is a lease that holds the session's record and its locks, so that the store
 * itself releases them. A second lease, which expires later by the lock-delay, holds a marker for each lock that keeps other
 * sessions out meanwhile.
 *
 * @param node name of this agent
 * @param bound renews the sessions that live as long as this agent, and observes health checks
 * @param creator null unless {@code client} belongs to one request, with the credentials of that request
 */
public record Sessions(
        EtcdClient client,
        String node,
        AgentSessions bound,
        @Nullable Creator creator) {
    /** TTL of the lease of a session that lives as long as its agent: time in which the agent can restart. */
    public static final long AGENT_TTL_SECONDS = 30;
    /** The longest TTL in etcd, for sessions that only end when they are destroyed. */
    private static final long ENDLESS_TTL_SECONDS = 9_000_000_000L;
    /**
     * Consul ends a session after twice its TTL, and clients rely on it: Patroni requests half of the time for which it
     * lets a primary accept writes.
     */
    private static final int TTL_FACTOR = 2;

    /**
     * The credentials of a request.
     *
     * @param backend is equal for equal credentials
     * @param durable whether they last until they are revoked: a certificate or a long-lived token
     */
    public record Creator(Backend backend, boolean durable) {}

    /** Creates a session and returns its id. */
    public Future<String> create(JsonObject body) {
        String id = UUID.randomUUID().toString();
        SessionRequest request = SessionRequest.parse(body, id, node);
        Session draft = new Session(id, 0, 0, request.definition(), 0);
        if (draft.isBoundToAgent() && !draft.isOf(node)) {
            if (draft.hasAgentCheck()) {
                String reason = "A session without a TTL can only be created on the agent of its node";
                throw new RefusedOperation(RefusedOperation.Kind.INVALID, reason + ": add a TTL, or leave out Node");
            }
            // Without the agent that observes its checks, nothing would end it.
            request.definition().put(Session.KEEPER, node);
        }
        long ttlSeconds = ttlSeconds(request.ttl(), draft);
        boolean delayed = draft.lockDelayNanos() != 0 && ttlSeconds != ENDLESS_TTL_SECONDS;
        return bound.admit(draft).compose(admitted -> client.grant(ttlSeconds)).compose(granted -> {
            Future<Long> delayLease = delayed
                    ? client.grant(ttlSeconds + seconds(request.lockDelay())).map(LeaseGrantResponse::getID)
                    : Future.succeededFuture(0L);
            return delayLease
                    .compose(lease -> store(new Session(id, granted.getID(), 0, request.definition(), lease)))
                    .onFailure(cause -> client.revoke(granted.getID()));
        });
    }

    private static long ttlSeconds(@Nullable Duration ttl, Session session) {
        if (ttl != null) {
            return seconds(ttl.multipliedBy(TTL_FACTOR));
        }
        return session.isBoundToAgent() ? AGENT_TTL_SECONDS : ENDLESS_TTL_SECONDS;
    }

    /** Rounds up, because a session never ends early. */
    static long seconds(Duration duration) {
        return duration.plusNanos(999_999_999).toSeconds();
    }

    private Future<String> store(Session session) {
        String key = StoreKeys.session(session.id()).toStringUtf8();
        return client.put(key, session.encode().toStringUtf8(), session.lease())
                .compose(stored -> creator != null && !creator.durable() && bound.isNeededBy(session)
                        ? bound.requireRenewable(session)
                        : Future.succeededFuture())
                .map(renewable -> {
                    bound.add(session, creator == null ? null : creator.backend());
                    return session.id();
                });
    }

    /** Returns a session with the revision of the store; null if it does not exist. */
    public Future<Found> find(String id, boolean stale) {
        RangeRequest.Builder request =
                KeyRange.key(StoreKeys.session(id)).request().setSerializable(stale);
        return client.call(EtcdMethod.RANGE, request.build(), RangeResponse.parser())
                .map(found -> {
                    Session session = found.getKvsCount() == 0 ? null : Session.decode(found.getKvs(0));
                    return new Found(found.getHeader().getRevision(), session);
                });
    }

    /** Lists the sessions of a node; all if that is null. */
    public ListSource list(@Nullable String ofNode, boolean stale) {
        return new ListSource(pages(client, stale), page -> {
            Stream<Session> found = Session.decodeAll(page).filter(session -> ofNode == null || session.isOf(ofNode));
            return Future.succeededFuture(found.map(Session::toJson).toList());
        });
    }

    static RangePages pages(EtcdClient client, boolean stale) {
        return new RangePages(client, KeyRange.prefix(StoreKeys.SESSIONS), false, stale);
    }

    /** @param session null if there is none with this id */
    public record Found(long revision, @Nullable Session session) {}

    /** Renews a session; returns null if it does not exist. */
    public Future<@Nullable Session> renew(String id) {
        Future<@Nullable Session> renewed = find(id, false).compose(found -> {
            Session session = found.session();
            if (session == null) {
                return Future.succeededFuture(null);
            }
            // The store knows nothing of checks, and the agent that has created the session may be gone.
            bound.adopt(session);
            return renew(client, session).map(alive -> alive ? session : null);
        });
        return creator != null ? renewed.onComplete(done -> client.close()) : renewed; // renewals leave a stream open
    }

    /** Renews both leases, the one of the lock-delay first, so that it expires last. Returns whether the session exists. */
    static Future<Boolean> renew(EtcdClient client, Session session) {
        Future<Long> delay =
                session.lockDelayLease() == 0 ? Future.succeededFuture(0L) : client.renew(session.lockDelayLease());
        return delay.compose(renewed -> client.renew(session.lease())).map(ttl -> ttl > 0);
    }

    /** Ends a session, which releases its locks or deletes their keys. Succeeds if it does not exist. */
    public Future<Void> destroy(String id) {
        return find(id, false)
                .compose(found -> found.session() == null
                        ? Future.succeededFuture()
                        : new SessionEnd(client, found.session()).run().onSuccess(ended -> bound.remove(id)));
    }
}
