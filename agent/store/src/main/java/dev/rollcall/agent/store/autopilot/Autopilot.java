package dev.rollcall.agent.store.autopilot;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.raft.core.ProgressState;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.RangeResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the configured number of voters while this member is the leader. Every second it proposes the membership
 * change that {@link VoterPlan} returns, if any. Runs on worker threads, one check at a time.
 */
public final class Autopilot {
    private static final Logger log = LoggerFactory.getLogger(Autopilot.class);
    private static final long INTERVAL_MS = 1_000;
    /** Offers that are considered. Any client can write such keys. */
    private static final int MAX_OFFERS = 1_000;

    private static final long MAX_OFFER_BYTES = 1 << 20;

    private static final ByteString FIRST_KEY = ByteString.copyFromUtf8(AgentOffer.PREFIX);
    private static final ByteString END_KEY =
            ByteString.copyFromUtf8(AgentOffer.PREFIX.substring(0, AgentOffer.PREFIX.length() - 1) + '0');

    /** Proposes a membership change. */
    @FunctionalInterface
    public interface Changes {
        /**
         * Fails with an {@code EtcdException} if the leader rejects the change, and with another exception if it is no longer
         * the leader in this term or another change is in progress.
         */
        Future<Void> propose(CommandKind kind, byte[] body, long term);
    }

    private final Vertx vertx;
    private final VoterPlan.Settings settings;
    private final Supplier<RaftStatus> raft;
    private final ReplicatedState state;
    private final Changes changes;
    private final SecureRandom random = new SecureRandom();
    /**
     * Seconds without contact by member. Counted in checks, so that a pause of this process does not count. Not
     * replicated: a new leader counts from its election, and replaces no voter because of what another leader saw.
     */
    private final Map<Long, Integer> silentS = new HashMap<>();
    /** As in {@link VoterPlan.Cluster}. Changed by callbacks too. */
    private final Map<String, Integer> failures = new ConcurrentHashMap<>();

    private long term;
    private int leaderForS;
    private String lastReport = "";
    private volatile String plan = "";
    private volatile long timer = -1;
    private volatile boolean stopped;

    /** @param raft status of the local member */
    public Autopilot(
            Vertx vertx, MemberConfig config, Supplier<RaftStatus> raft, ReplicatedState state, Changes changes) {
        int replaceDeadAfterS = (int) config.voters().replaceDeadAfter().toSeconds();
        this.vertx = vertx;
        this.settings = new VoterPlan.Settings(
                config.voters().count(), replaceDeadAfterS, config.limits().maxLearners());
        this.raft = raft;
        this.state = state;
        this.changes = changes;
    }

    public void start() {
        Callable<Object> check = Executors.callable(this::check);
        timer = vertx.setPeriodic(
                INTERVAL_MS, id -> vertx.executeBlocking(check).onFailure(this::checkFailed));
    }

    private void checkFailed(Throwable cause) {
        if (!stopped) { // else the store was closed during the check
            report("the voters cannot be checked: " + cause.getMessage());
        }
    }

    public void stop() {
        stopped = true;
        vertx.cancelTimer(timer);
    }

    /** Whether a member with this id was added by an autopilot. */
    public static boolean hasAdded(long id) {
        return VoterPlan.isManaged(id);
    }

    /** The next change and its reason, for the operator. Empty if there is none, or if this member is not the leader. */
    public String plan() {
        return plan;
    }

    private void check() {
        RaftStatus status = raft.get();
        if (status.softState().role() != Role.LEADER) {
            term = 0;
            plan = "";
            return;
        }
        if (status.softState().term() != term) {
            term = status.softState().term();
            leaderForS = 0;
            silentS.clear();
            failures.clear();
        }
        leaderForS++;
        List<AgentOffer> offers = offers();
        failures.keySet()
                .removeIf(url ->
                        offers.stream().noneMatch(agent -> agent.peerUrls().contains(url)));
        VoterPlan.Step step = VoterPlan.next(
                settings, new VoterPlan.Cluster(status.id(), leaderForS, health(status), offers, Map.copyOf(failures)));
        plan = step.reason();
        if (step.action() != VoterPlan.Action.WAIT) {
            perform(step);
        }
    }

    private List<VoterPlan.Health> health(RaftStatus status) {
        Map<Long, RaftStatus.Follower> followers = new HashMap<>();
        status.followers().forEach(follower -> followers.put(follower.id(), follower));
        List<VoterPlan.Health> health = new ArrayList<>();
        for (MemberRow row : state.members().rows()) {
            RaftStatus.Follower follower = followers.get(row.id());
            boolean inContact = row.id() == status.id() || (follower != null && follower.recentlyActive());
            int silent = inContact ? 0 : silentS.getOrDefault(row.id(), 0) + 1;
            silentS.put(row.id(), silent);
            health.add(new VoterPlan.Health(row, silent, follower != null && hasCaughtUp(follower, status)));
        }
        silentS.keySet().removeIf(id -> state.members().get(id) == null);
        return health;
    }

    /** Stricter than the leader's own check, so that a new voter does not delay writes. */
    private static boolean hasCaughtUp(RaftStatus.Follower follower, RaftStatus status) {
        return follower.state() == ProgressState.REPLICATE
                && follower.match() >= status.commit() - Math.min(1_000, status.commit() / 10);
    }

    private List<AgentOffer> offers() {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(FIRST_KEY)
                .setRangeEnd(END_KEY)
                .setLimit(MAX_OFFERS)
                .build();
        AtomicLong size = new AtomicLong();
        RangeResult range = state.kv().range(request, bytes -> {
            if (size.addAndGet(bytes) > MAX_OFFER_BYTES) {
                throw new IllegalStateException("the keys under " + AgentOffer.PREFIX
                        + " have more than 1 MiB: delete those that no agent has written");
            }
        });
        return range.body().getKvsList().stream()
                .map(KeyValue::getValue)
                .flatMap(value -> Stream.ofNullable(AgentOffer.decode(value.toStringUtf8())))
                .toList();
    }

    private void perform(VoterPlan.Step step) {
        CommandKind kind = switch (step.action()) {
            case ADD -> CommandKind.MEMBER_ADD;
            case PROMOTE -> CommandKind.MEMBER_PROMOTE;
            default -> CommandKind.MEMBER_REMOVE;
        };
        Message.Builder request = switch (step.action()) {
            case ADD ->
                Member.newBuilder()
                        .setID(VoterPlan.managedId(random.nextLong()))
                        .addAllPeerURLs(Objects.requireNonNull(step.agent()).peerUrls())
                        .setIsLearner(true);
            case PROMOTE -> MemberPromoteRequest.newBuilder().setID(step.member());
            default -> MemberRemoveRequest.newBuilder().setID(step.member());
        };
        MemberRow removed =
                step.action() == VoterPlan.Action.REMOVE ? state.members().get(step.member()) : null;
        changes.propose(kind, request.build().toByteArray(), term)
                .onSuccess(v -> {
                    log.info("{}", step.reason());
                    if (removed != null && removed.role() == MemberRole.LEARNER) {
                        removed.peerUrls().forEach(url -> failures.merge(url, 1, Integer::sum));
                    }
                })
                .onFailure(e -> {
                    if (e instanceof EtcdException refusal) {
                        // The same step is tried again every second.
                        report(step.reason() + " (not possible yet: " + refusal.getMessage() + ")");
                    }
                });
    }

    private void report(String obstacle) {
        plan = obstacle;
        if (!obstacle.equals(lastReport)) {
            lastReport = obstacle;
            log.info("{}", obstacle);
        }
    }
}
