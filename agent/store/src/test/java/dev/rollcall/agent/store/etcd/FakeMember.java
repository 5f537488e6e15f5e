package dev.rollcall.agent.store.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.agent.store.port.LeaderMover;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.store.port.ReadIndex;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.agent.store.port.RevisionNotifier;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.row.KvRow;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A member of a single-member cluster without Raft, files or peers. It has the real state machine, and an apply thread that
 * applies every proposal at once.
 */
public final class FakeMember extends IdleMemberInfo
        implements Proposer,
                ReadIndex,
                LeaseClock,
                RevisionNotifier,
                LeaderMover,
                StateSnapshots,
                RequestTimes,
                AutoCloseable {
    /** How often the leader was told that agents wait. */
    public final AtomicInteger longWaits = new AtomicInteger();

    public static final long CLUSTER = 0xC1;
    public static final long MEMBER = 0xA1;
    public static final long STORE = 0x51;
    public static final long TERM = 7;

    private final ExecutorService applyThread = Executors.newSingleThreadExecutor(task -> new Thread(task, "apply"));
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final Map<Long, byte[]> file = new ConcurrentHashMap<>();
    private final Vertx vertx;
    private final ReplicatedState state;
    private final boolean cold;

    public volatile SoftState soft = new SoftState(TERM, MEMBER, Role.LEADER);
    public final Queue<String> requestTimes = new ConcurrentLinkedQueue<>();
    public final Queue<String> responseTimes = new ConcurrentLinkedQueue<>();
    public volatile long commitAhead;
    public volatile long leaderAhead;
    public volatile long dbSizeBytes = 4096;
    public volatile long dbSizeInUseBytes = 2048;
    public volatile long quotaBytes = 2L << 30;
    public volatile long indexQuotaBytes = Long.MAX_VALUE;
    public volatile boolean shortOfSpace;
    public volatile boolean deleteCompacted = true;
    public volatile @Nullable EtcdException proposalFailure;

    /** Body of the last proposal. */
    public volatile byte @Nullable [] lastBody;

    /** Creates a member that keeps all values in memory. */
    public FakeMember(Vertx vertx) {
        this(vertx, StateLimits.DEFAULTS, false, MemberRole.VOTER);
    }

    /** @param cold whether values are removed from memory as soon as possible */
    public FakeMember(Vertx vertx, StateLimits limits, boolean cold, MemberRole role) {
        this.vertx = vertx;
        this.cold = cold;
        state = ReplicatedState.recover(EmptyStateImage.IMAGE, file::get, limits.counting(new DiscoveryKeys()));
        onApply(() -> {
            state.bootstrap(List.of(new MemberRow(
                    MEMBER, "one", role, List.of("http://127.0.0.1:2380"), List.of("http://127.0.0.1:2379"))));
            state.apply(new Entry(1, TERM, EntryKind.NOOP, new byte[0]));
            state.lessor().becomeLeader(TERM);
            return true;
        });
    }

    @Override
    public void range(boolean succeeded, long nanos) {
        requestTimes.add("range " + (nanos > 0 && succeeded));
    }

    @Override
    public void hash(long nanos) {
        requestTimes.add("hash " + (nanos > 0));
    }

    @Override
    public void read(boolean transaction, boolean succeeded, long nanos) {
        responseTimes.add((transaction ? "transaction " : "range ") + (nanos > 0 && succeeded));
    }

    @Override
    public void command(CommandKind kind, boolean succeeded, long nanos) {
        responseTimes.add(kind + " " + (nanos > 0 && succeeded));
    }

    public MemberComponents parts() {
        return new MemberComponents(StoreViews.of(state), this, this, this, this, this, this, this, this);
    }

    /** Runs the task on the apply thread and waits for the result. */
    public <T> T onApply(Supplier<T> task) {
        try {
            return applyThread.submit(task::get).get(10, TimeUnit.SECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Blocks the apply thread until the permit is available. */
    public void holdApply(Semaphore permit) {
        applyThread.execute(permit::acquireUninterruptibly);
    }

    /** Applies a command directly and waits. */
    public CommandResult apply(CommandKind kind, byte[] body) {
        return onApply(() -> applyNow(kind, body));
    }

    private CommandResult applyNow(CommandKind kind, byte[] body) {
        return applyNow(kind, body, Principal.ANONYMOUS);
    }

    private CommandResult applyNow(CommandKind kind, byte[] body, Principal principal) {
        long before = state.kv().revision();
        Command command = new Command(
                kind, 1, MEMBER, principal.revision(), TERM, principal.user(), UnsafeByteOperations.unsafeWrap(body));
        CommandResult outcome = Objects.requireNonNull(state.apply(entry(command)));
        while (deleteCompacted && state.compactionPending()) {
            state.compactStep(100);
        }
        if (cold) {
            flush();
        }
        if (state.kv().revision() != before) {
            listeners.forEach(Runnable::run);
        }
        return outcome;
    }

    private Entry entry(Command command) {
        long index = state.applied() + 1;
        return command.kind().reconfigures()
                ? new Entry(index, TERM, EntryKind.CONFIG, new ConfigEntry(next(command), command.encode()).encode())
                : new Entry(index, TERM, EntryKind.NORMAL, command.encode());
    }

    /** The membership that a leader would propose with this command. */
    private Membership next(Command command) {
        TreeSet<Long> voters = new TreeSet<>(state.members().membership().voters());
        TreeSet<Long> learners = new TreeSet<>(state.members().membership().learners());
        try {
            switch (command.kind()) {
                case MEMBER_ADD -> {
                    Member member = Member.parseFrom(command.body());
                    (member.getIsLearner() ? learners : voters).add(member.getID());
                }
                case MEMBER_PROMOTE -> {
                    long id = MemberPromoteRequest.parseFrom(command.body()).getID();
                    if (learners.remove(id)) {
                        voters.add(id);
                    }
                }
                default -> {
                    long id = MemberRemoveRequest.parseFrom(command.body()).getID();
                    voters.remove(id);
                    learners.remove(id);
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
        return Membership.of(voters, learners);
    }

    @Override
    public Future<Void> moveLeader(long target, long timeoutMs) {
        return members().get(target) == null
                ? Future.failedFuture(EtcdError.BAD_LEADER_TRANSFEREE.exception())
                : Future.succeededFuture();
    }

    /** Contents of a snapshot; null if saving one fails. */
    public volatile byte @Nullable [] snapshot = new byte[0];

    public final AtomicInteger openSnapshots = new AtomicInteger();

    @Override
    public Future<Snapshot> save() {
        byte[] bytes = snapshot;
        if (bytes == null) {
            return Future.failedFuture(new EtcdException(14, "rollcall: snapshot failed: no space"));
        }
        openSnapshots.incrementAndGet();
        return Future.succeededFuture(new Snapshot() {
            @Override
            public long sizeBytes() {
                return bytes.length;
            }

            @Override
            public byte[] read(long offset, int length) {
                return Arrays.copyOfRange(bytes, (int) offset, (int) offset + length);
            }

            @Override
            public void close() {
                openSnapshots.decrementAndGet();
            }
        });
    }

    @Override
    public Future<Void> defragment() {
        return snapshot == null
                ? Future.failedFuture(new EtcdException(14, "rollcall: defragmentation failed: no space"))
                : Future.succeededFuture();
    }

    private void flush() {
        var batch = state.seal();
        for (KvRow row : batch.rows().written()) {
            file.put(row.rowId(), row.value());
        }
        for (long row : batch.rows().deleted()) {
            file.remove(row);
        }
        state.flushed(batch.meta().applied());
    }

    /** Advances the lease clock and applies the expiries. */
    public void ticks(int count) {
        onApply(() -> {
            for (int i = 0; i < count; i++) {
                List<LeaseExpiry.Item> due = state.lessor().tick();
                if (!due.isEmpty()) {
                    applyNow(CommandKind.LEASE_EXPIRE, new LeaseExpiry(due).encode());
                }
            }
            return true;
        });
    }

    private <T> Future<T> applyLater(Supplier<T> task) {
        Context caller = vertx.getOrCreateContext();
        Promise<T> promise = Promise.promise();
        applyThread.execute(() -> {
            try {
                T result = task.get();
                caller.runOnContext(nothing -> promise.complete(result));
            } catch (RuntimeException e) {
                caller.runOnContext(nothing -> promise.fail(e));
            }
        });
        return promise.future();
    }

    private void requireLeader() {
        if (soft.leader() == 0) {
            throw EtcdError.TIMEOUT.exception();
        }
    }

    @Override
    public Future<CommandResult> propose(CommandKind kind, byte[] body, Principal principal, long timeoutMs) {
        lastBody = body;
        EtcdException failure = proposalFailure;
        if (failure != null) {
            return Future.failedFuture(failure);
        }
        return applyLater(() -> {
            requireLeader();
            return applyNow(kind, body, principal);
        });
    }

    @Override
    public Future<Void> await(long timeoutMs) {
        return applyLater(() -> {
                    requireLeader();
                    return true;
                })
                .mapEmpty();
    }

    @Override
    public Future<Void> awaitPeriodic(long timeoutMs, Object connection) {
        return await(timeoutMs);
    }

    @Override
    public Future<Long> renewPeriodic(long leaseId) {
        return renew(leaseId);
    }

    @Override
    public long leaderCommit() {
        return state.applied() + leaderAhead;
    }

    @Override
    public Future<Long> renew(long leaseId) {
        return applyLater(() -> {
            requireLeader();
            long ttl = state.lessor().renew(leaseId);
            return ttl < 0 ? Lessor.UNKNOWN : ttl;
        });
    }

    @Override
    public void agentsWaiting() {
        longWaits.incrementAndGet();
    }

    @Override
    public void disconnected(long leaseId) {}

    @Override
    public void onNotices(Consumer<Map<Long, Boolean>> listener) {}

    @Override
    public Future<Long> remaining(long leaseId) {
        return applyLater(() -> {
            OptionalLong ticks = state.lessor().remainingTicks(leaseId);
            return ticks.isPresent() ? Math.floorDiv(ticks.getAsLong(), Lessor.TICKS_PER_SECOND) : UNKNOWN;
        });
    }

    @Override
    public Runnable onPublished(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    public KvStore kv() {
        return state.kv();
    }

    public LeaseTable leases() {
        return state.leases();
    }

    public MemberTable members() {
        return state.members();
    }

    public AlarmTable alarms() {
        return state.alarms();
    }

    public AuthTable auth() {
        return state.auth();
    }

    @Override
    public long clusterId() {
        return CLUSTER;
    }

    @Override
    public long memberId() {
        return MEMBER;
    }

    @Override
    public SoftState soft() {
        return soft;
    }

    @Override
    public long storeId() {
        return STORE;
    }

    @Override
    public long commitIndex() {
        return state.applied() + commitAhead;
    }

    @Override
    public long appliedIndex() {
        return state.applied();
    }

    @Override
    public long dbSizeBytes() {
        return dbSizeBytes;
    }

    @Override
    public long dbSizeInUseBytes() {
        return dbSizeInUseBytes;
    }

    @Override
    public long dbSizeQuotaBytes() {
        return quotaBytes;
    }

    @Override
    public long indexQuotaBytes() {
        return indexQuotaBytes;
    }

    @Override
    public boolean shortOfSpace() {
        return shortOfSpace;
    }

    @Override
    public void close() {
        applyThread.shutdownNow();
    }
}
