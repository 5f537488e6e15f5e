package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.RequestAccess;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.Compactor;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.KvWriter;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. It applies committed entries, and returns their outcomes and sealed batches for the
 * state file. Its state depends only on the entries, so the same log gives the same state and responses on every member
 * and at every replay.
 *
 * <p>Owned by the apply thread. Any thread may read through {@link #kv}, {@link #leases}, {@link #members}, {@link
 * #alarms} and {@link #auth}, and call {@link #applied} and {@link #appliedTerm}.
 *
 * <p>Changes are collected in a pending batch, which {@link #seal} returns for the state file. Apply does not wait for
 * the file, but values stay in memory until {@link #flushed} reports that the file contains them.
 */
public final class ReplicatedState {
    /** Rows of newly granted ranges that are counted after each entry. */
    private static final int USAGE_ROWS = 2_048;

    private record Sealed(long applied, long revision) {}

    private final KvStore kv;
    private final KvWriter writer;
    private final Compactor compactor;
    private final CountedKeys counted;
    private final LeaseTable leases;
    private final Lessor lessor;
    private final MemberTable members = new MemberTable();
    private final AlarmTable alarms = new AlarmTable();
    private final AuthTable auth = new AuthTable();
    private final Admission admission = new Admission(alarms);
    private final KvCommands kvCommands;
    private final LeaseCommands leaseCommands;
    private final MemberCommands memberCommands;
    private final AuthCommands authCommands;
    private final AuditTrail audit;
    private final TrustCommands trustCommands;
    private final ArrayDeque<Sealed> unflushed = new ArrayDeque<>();
    private final PendingBatch pending;
    private final IndexGuard guard;
    private volatile long applied;
    private volatile long appliedTerm;

    /** @param maxChanges limit for changes in one revision, which must be the same on all members */
    ReplicatedState(StateImage image, ValueLoader cold, StateLimits limits, int maxChanges) {
        counted = limits.counted();
        leases = new LeaseTable(counted::marks);
        lessor = new Lessor(leases);
        StateMeta meta = image.meta();
        applied = meta.applied();
        appliedTerm = meta.term();
        pending = new PendingBatch(applied + 1);
        kv = new KvStore(cold, limits.valueCacheBytes(), limits.ringBytes());
        writer = new KvWriter(kv, leases, pending);
        compactor = new Compactor(kv, pending);
        kvCommands = new KvCommands(writer, leases, maxChanges);
        leaseCommands = new LeaseCommands(leases, lessor, writer, pending, maxChanges);
        memberCommands = new MemberCommands(members, pending);
        authCommands = new AuthCommands(auth, pending);
        audit = new AuditTrail(auth, pending, members);
        trustCommands = new TrustCommands(auth, pending, kv, kvCommands, audit, counted);
        image.alarms().forEach(alarms::raise);
        image.members().forEach(members::put);
        auth.restore(image.auth());
        guard = new IndexGuard(limits);
        guard.load(image, writer::restore);
        image.leases().forEach(leases::grant);
        writer.finishRestore(meta);
        auth.state()
                .roles()
                .values()
                .forEach(role -> role.getKeyPermissionList().forEach(this::trackUsage));
        kv.usage().count(Long.MAX_VALUE);
    }

    private void trackUsage(Permission granted) {
        counted.measuredFor(granted).forEach(kv.usage()::track);
    }

    /** Restores the state from a state file. Entries above its {@code applied} index must be applied next. */
    public static ReplicatedState recover(StateImage image, ValueLoader cold, StateLimits limits) {
        return new ReplicatedState(image, cold, limits, KvWriter.CHANGES_MAX);
    }

    /**
     * Sets the initial members of a new cluster. They are part of the first sealed batch.
     *
     * @throws IllegalStateException if an entry was applied or there are members already
     */
    public void bootstrap(List<MemberRow> first) {
        if (applied != 0 || !members.isEmpty()) {
            throw new IllegalStateException("the initial members must be set before the first entry");
        }
        first.forEach(memberCommands::put);
    }

    /** Applies the next entry without a limit for the response. */
    public @Nullable CommandResult apply(Entry entry) {
        return apply(entry, ResponseBudget.UNBOUNDED);
    }

    /**
     * Applies the next entry. May block on disk reads for values that are not in memory.
     *
     * <p>A {@code CONFIG} entry puts its configuration into effect, visible in {@link #members}, unless the command in
     * its context is rejected.
     *
     * @param memory budget for the response; if it is exhausted, the entry is applied and the outcome is an error
     * @return null for an entry without a command
     * @throws RuntimeException if the entry is not the next one, cannot be decoded, or violates an invariant. The
     *     member must then stop, because skipping the entry would make its state differ from the others
     */
    public @Nullable CommandResult apply(Entry entry, ResponseBudget memory) {
        if (entry.index() != applied + 1 || entry.term() < appliedTerm) {
            throw new IllegalStateException("entry " + entry + " after " + applied + "/" + appliedTerm);
        }
        guard.check(indexBytes());
        CommandResult outcome = switch (entry.kind()) {
            case NOOP -> null;
            case NORMAL -> apply(entry, Command.decode(entry.data()), null, new ResponseReservation(memory));
            case CONFIG -> configure(entry, ConfigEntry.decode(entry.data()));
        };
        kv.usage().count(USAGE_ROWS);
        appliedTerm = entry.term();
        applied = entry.index();
        return outcome;
    }

    /** An entry without context ends a joint configuration and cannot be rejected. */
    private @Nullable CommandResult configure(Entry entry, ConfigEntry change) {
        if (change.context().length == 0) {
            memberCommands.assign(change.membership());
            return null;
        }
        Command command = Command.decode(change.context());
        return apply(entry, command, change.membership(), new ResponseReservation(ResponseBudget.UNBOUNDED));
    }

    private CommandResult apply(Entry entry, Command command, @Nullable Membership next, ResponseReservation budget) {
        MessageLite response = null;
        EtcdException error = null;
        DeferredResponse deferred = null;
        try {
            Principal principal = auth.state().principal(command.principal(), command.authRevision());
            AuditTrail.Change change = audit.describe(command);
            response = next == null
                    ? execute(entry, command, principal, budget)
                    : memberCommands.change(command.kind(), command.body(), next);
            if (change != null) {
                audit.by(command, principal).record(change.action(), change.subject(), change.detail());
            }
            writer.finishRevision();
            if (budget.exhausted()) {
                deferred = budget.defer(writer.revision(), response);
                response = null;
                error = ResponseReservation.exhaustedError();
            }
        } catch (EtcdException e) {
            error = e;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("entry " + entry + " has a body that is not a valid " + command.kind(), e);
        }
        writer.publish();
        if (command.kind() == CommandKind.LEASE_EXPIRE && command.term() == lessor.term()) {
            lessor.expiryDone();
        }
        return new CommandResult(
                command.kind(),
                entry.index(),
                entry.term(),
                command.requestId(),
                command.origin(),
                kv.revision(),
                response,
                error,
                budget.reservedBytes(),
                deferred);
    }

    private MessageLite execute(Entry entry, Command command, Principal principal, ResponseReservation budget)
            throws InvalidProtocolBufferException {
        ByteString body = command.body();

        RequestAccess access = new RequestAccess(auth.state(), principal, leases);
        return switch (command.kind()) {
            case PUT -> {
                PutRequest request = parse(PutRequest.parser(), body);
                admission.checkAddition();
                access.check(request);
                kvCommands.check(request);
                yield kvCommands.put(request, budget).build();
            }
            case DELETE_RANGE -> {
                DeleteRangeRequest request = DeleteRangeRequest.parseFrom(body);
                admission.checkChange();
                access.check(request);
                kvCommands.checkCount(kvCommands.count(request));
                yield kvCommands.delete(request, budget).build();
            }
            case TXN -> {
                TxnRequest request = parse(TxnRequest.parser(), body);
                admission.checkTxn(request);
                access.check(request);
                yield new Transaction(request, kvCommands, budget).run();
            }
            case COMPACT -> {
                CompactionRequest request = CompactionRequest.parseFrom(body);
                admission.checkChange();
                compactor.schedule(request.getRevision());
                yield CompactionResponse.getDefaultInstance();
            }
            case LEASE_GRANT -> {
                LeaseGrantRequest request = LeaseGrantRequest.parseFrom(body);
                admission.checkAddition();
                MessageLite granted = leaseCommands.grant(request, entry.index());
                leases.setOwner(request.getID(), principal.user());
                yield granted;
            }
            case LEASE_REVOKE -> {
                LeaseRevokeRequest request = LeaseRevokeRequest.parseFrom(body);
                admission.checkChange();
                access.checkLeaseWrite(request.getID());
                leaseCommands.revoke(request.getID());
                yield LeaseRevokeResponse.getDefaultInstance();
            }
            case LEASE_EXPIRE -> {
                admission.checkChange();
                leaseCommands.expire(LeaseExpiry.decode(body.toByteArray()), command.term(), entry.term());
                yield LeaseRevokeResponse.getDefaultInstance();
            }
            case FOUND, INVITE, ENROLL, RENEW, REVOKE, ROTATE, FORGET -> trustCommands.execute(command, principal);
            case ALARM -> alarm(AlarmRequest.parseFrom(body));
            case PUBLISH -> memberCommands.publish(Member.parseFrom(body));
            case MEMBER_UPDATE -> memberCommands.update(MemberUpdateRequest.parseFrom(body));
            case MEMBER_ADD, MEMBER_PROMOTE, MEMBER_REMOVE ->
                throw new IllegalStateException(command.kind() + " requires a CONFIG entry");
            case AUTH_ENABLE,
                    AUTH_DISABLE,
                    USER_ADD,
                    USER_DELETE,
                    USER_CHANGE_PASSWORD,
                    USER_GRANT_ROLE,
                    USER_REVOKE_ROLE,
                    ROLE_ADD,
                    ROLE_DELETE,
                    ROLE_GRANT_PERMISSION,
                    ROLE_REVOKE_PERMISSION,
                    TOKEN_CREATE,
                    TOKEN_REVOKE,
                    AUTHENTICATE -> {
                authCommands.execute(command.kind(), body, principal, entry.index());
                if (command.kind() == CommandKind.ROLE_GRANT_PERMISSION) {
                    trackUsage(AuthRoleGrantPermissionRequest.parseFrom(body).getPerm());
                }
                yield Empty.getDefaultInstance(); // the responses to these commands have only a header
            }
        };
    }

    /** Parses without copying byte strings. The stored parts of a request are copied later. */
    private static <T> T parse(Parser<T> parser, ByteString body) throws InvalidProtocolBufferException {
        CodedInputStream in = body.newCodedInput();
        in.enableAliasing(true);
        T request = parser.parseFrom(in);
        in.checkLastTagWas(0);
        return request;
    }

    private AlarmResponse alarm(AlarmRequest request) {
        if (request.getAction() == AlarmRequest.AlarmAction.GET) {
            return alarms.get(request);
        }
        AlarmRow row = new AlarmRow(request.getMemberID(), request.getAlarmValue());
        AlarmResponse.Builder response = AlarmResponse.newBuilder();
        boolean known = request.getAlarm() == AlarmType.NOSPACE || request.getAlarm() == AlarmType.CORRUPT;
        if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE && known) {
            if (alarms.raise(row)) {
                pending.raised(row);
            }
            response.addAlarms(AlarmTable.message(row));
        } else if (request.getAction() == AlarmRequest.AlarmAction.DEACTIVATE && alarms.clear(row)) {
            pending.cleared(row);
            response.addAlarms(AlarmTable.message(row));
        }
        return response.build();
    }

    /**
     * Replaces the state with another one that was restored from a snapshot and must not be used afterwards. Unsealed
     * changes are dropped. {@link #kv} and the tables remain the same objects and show the new content from now on.
     * Each of them switches atomically, but not all at the same moment.
     *
     * @throws IllegalStateException if the other state is not newer
     */
    public void adopt(ReplicatedState next) {
        if (next.applied <= applied || next.appliedTerm < appliedTerm) {
            throw new IllegalStateException("the state at " + next.applied + "/" + next.appliedTerm
                    + " cannot replace the state at " + applied + "/" + appliedTerm);
        }
        lessor.resign();
        members.adopt(next.members);
        alarms.adopt(next.alarms);
        auth.adopt(next.auth);
        leases.adopt(next.leases);
        writer.adopt(next.writer);
        compactor.restart();
        unflushed.clear();
        pending.restart(next.applied + 1);
        appliedTerm = next.appliedTerm;
        applied = next.applied;
    }

    /** Returns all changes since the last call, for the state writer; possibly empty. */
    public StateBatch seal() {
        StateMeta meta = new StateMeta(applied, appliedTerm, kv.revision(), kv.compactRevision(), kv.compactFinished());
        unflushed.add(new Sealed(applied, kv.revision()));
        return pending.seal(meta);
    }

    /** Reports that the state file contains all batches up to the one sealed at this applied index. */
    public void flushed(long appliedInFile) {
        long revision = 0;
        while (!unflushed.isEmpty() && unflushed.getFirst().applied <= appliedInFile) {
            revision = unflushed.removeFirst().revision;
        }
        if (revision > 0) {
            writer.flushed(revision);
        }
    }

    /** Runs a step of the current compaction over about this many rows. The deletions are part of the next batch. */
    public void compactStep(int maxRows) {
        compactor.step(maxRows);
    }

    /** Whether {@link #compactStep} has work left. */
    public boolean compactionPending() {
        return compactor.pending();
    }

    public KvStore kv() {
        return kv;
    }

    /** Approximate heap usage of keys, revisions and leases. */
    public long indexBytes() {
        return kv.indexBytes() + leases.bytes();
    }

    public LeaseTable leases() {
        return leases;
    }

    /** The lease timers, which run while this member is the leader. Apply updates them. */
    public Lessor lessor() {
        return lessor;
    }

    public MemberTable members() {
        return members;
    }

    public AlarmTable alarms() {
        return alarms;
    }

    /** Users, roles and permissions. */
    public AuthTable auth() {
        return auth;
    }

    /** Index of the last applied entry. */
    public long applied() {
        return applied;
    }

    /** Term of the last applied entry. */
    public long appliedTerm() {
        return appliedTerm;
    }
}
