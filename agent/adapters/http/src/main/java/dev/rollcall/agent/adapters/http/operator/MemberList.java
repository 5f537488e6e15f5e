package dev.rollcall.agent.adapters.http.operator;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lists the members with the status of each. A member that does not respond within a second is listed without its
 * state, so that the list is available during an outage.
 */
public final class MemberList {
    private static final long PROBE_TIMEOUT_MS = 1_000;
    private static final long LIST_TIMEOUT_MS = 2_000;
    /** Maximum number of concurrent requests; each of them queries every member. */
    private static final int MAX_CONCURRENT = 16;

    private final Backend backend;
    private final StatusProbe probe;
    private final AtomicInteger running = new AtomicInteger();

    /**
     * @param backend provides the member list
     * @param probe requests the status of other members
     */
    public MemberList(Backend backend, StatusProbe probe) {
        this.backend = backend;
        this.probe = probe;
    }

    /**
     * Returns the members as a JSON array, in the format of {@code /v1/members}. Fails if the backend does not respond or
     * if there are too many concurrent requests.
     */
    public Future<JsonArray> get() {
        if (running.incrementAndGet() > MAX_CONCURRENT) {
            running.decrementAndGet();
            return Future.failedFuture("too many concurrent requests for the member list: try again");
        }
        return list().onComplete(done -> running.decrementAndGet());
    }

    /** Handles {@code GET /v1/members}. */
    void respond(RoutingContext context) {
        get().onSuccess(list -> context.response()
                        .putHeader("Content-Type", "application/json")
                        .putHeader("Cache-Control", "no-store")
                        .end(list.encode()))
                .onFailure(failure -> StoreErrors.problem("the member list is not available", failure)
                        .send(context));
    }

    private Future<JsonArray> list() {
        // A serializable read, because the list is needed most when there is no quorum.
        CallContext context = CallContext.internal(false, LIST_TIMEOUT_MS);
        Future<List<Member>> members = backend.unary(EtcdMethod.MEMBER_LIST, new byte[0], context)
                .timeout(LIST_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .compose(bytes -> Requests.parseResponse(MemberListResponse.parser(), bytes))
                .map(MemberListResponse::getMembersList);
        Future<@Nullable StatusResponse> own = status(backend.unary(EtcdMethod.STATUS, new byte[0], context));
        return members.compose(
                all -> own.compose(ownStatus -> statusOfOthers(all, ownStatus)).map(known -> toJson(all, known)));
    }

    private Future<Map<Long, StatusResponse>> statusOfOthers(List<Member> members, @Nullable StatusResponse own) {
        Map<Long, StatusResponse> known = new HashMap<>();
        if (own != null) {
            known.put(own.getHeader().getMemberId(), own);
        }
        List<Future<?>> requests = new ArrayList<>();
        for (Member member : members) {
            if (!known.containsKey(member.getID()) && member.getClientURLsCount() > 0) {
                requests.add(status(probe.status(member.getClientURLs(0), PROBE_TIMEOUT_MS))
                        .map(response -> {
                            // If a member publishes a loopback URL, another member may respond there.
                            if (response != null && response.getHeader().getMemberId() == member.getID()) {
                                known.put(member.getID(), response);
                            }
                            return known;
                        }));
            }
        }
        return Future.join(requests).map(all -> known);
    }

    private static JsonArray toJson(List<Member> members, Map<Long, StatusResponse> known) {
        // If members disagree on the leader, the higher term is current.
        long leader = known.values().stream()
                .filter(status -> status.getLeader() != 0)
                .max(Comparator.comparing(StatusResponse::getRaftTerm, Long::compareUnsigned))
                .map(StatusResponse::getLeader)
                .orElse(0L);
        JsonArray response = new JsonArray();
        for (Member member : members) {
            StatusResponse status = known.get(member.getID());
            JsonObject row = new JsonObject()
                    .put("id", Long.toHexString(member.getID()))
                    .put("name", member.getName())
                    .put("role", member.getIsLearner() ? "learner" : "voter")
                    .put("leader", leader != 0 && leader == member.getID())
                    .put("term", status == null ? null : status.getRaftTerm())
                    .put("applied", status == null ? null : status.getRaftAppliedIndex())
                    .put("dbSize", status == null ? null : status.getDbSize())
                    .put("dbSizeInUse", status == null ? null : status.getDbSizeInUse())
                    .put("dbQuota", status == null ? null : status.getDbSizeQuota())
                    .put("errors", new JsonArray(status == null ? List.of() : List.copyOf(status.getErrorsList())))
                    .put("peerUrls", new JsonArray(new ArrayList<>(member.getPeerURLsList())))
                    .put("clientUrls", new JsonArray(new ArrayList<>(member.getClientURLsList())));
            if (status != null && !status.getPlannedChange().isEmpty()) {
                row.put("plannedChange", status.getPlannedChange());
            }
            response.add(row);
        }
        return response;
    }

    /** Returns the status, or null if the member does not respond. */
    private static Future<@Nullable StatusResponse> status(Future<byte[]> response) {
        return response.timeout(PROBE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .compose(bytes -> Requests.parseResponse(StatusResponse.parser(), bytes))
                .otherwiseEmpty();
    }
}
