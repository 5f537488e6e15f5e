package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.row.KvRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/** A member for tests: a log in memory, the state, and a state file that lags as far as the test decides. */
public final class TestMember {
    static final long ID = 77;

    final MemoryStateFile file;
    private final List<Entry> log;
    private final StateLimits limits;
    private final int maxChanges;
    private final ArrayDeque<StateBatch> unwritten = new ArrayDeque<>();
    private ReplicatedState state;
    private long term = 1;
    private Principal principal = Principal.ANONYMOUS;
    /** Memory budget for the response to one command. */
    long responseBudgetBytes = Long.MAX_VALUE;

    public TestMember() {
        this(StateLimits.DEFAULTS, 1 << KvRow.SUB_BITS);
    }

    TestMember(StateLimits limits, int maxChanges) {
        this(new ArrayList<>(), new MemoryStateFile(), limits, maxChanges);
    }

    private TestMember(List<Entry> log, MemoryStateFile file, StateLimits limits, int maxChanges) {
        this.log = log;
        this.file = file;
        this.limits = limits;
        this.maxChanges = maxChanges;
        this.state = new ReplicatedState(file.image(), file, limits, maxChanges);
        replay();
    }

    /** Another member that has applied the same log from the beginning, with an empty state file. */
    TestMember replayedCopy() {
        return new TestMember(new ArrayList<>(log), new MemoryStateFile(), limits, maxChanges);
    }

    public ReplicatedState state() {
        return state;
    }

    /** Sets the user of the following commands. */
    TestMember as(Principal user) {
        principal = user;
        return this;
    }

    /** Sets the term of the following entries. */
    void term(long now) {
        term = now;
    }

    CommandResult submit(CommandKind kind, MessageLite body) {
        return submit(kind, body.toByteArray(), term);
    }

    CommandResult submit(CommandKind kind, byte[] body, long proposedTerm) {
        return submit(kind, body, proposedTerm, null);
    }

    /** Submits a command with the configuration that it leads to. */
    CommandResult submit(CommandKind kind, MessageLite body, Membership next) {
        return submit(kind, body.toByteArray(), term, next);
    }

    /** Ends a joint configuration, without a command. */
    void applyConfiguration(Membership next) {
        byte[] data = new ConfigEntry(next, new byte[0]).encode();
        Entry entry = new Entry(log.size() + 1L, term, EntryKind.CONFIG, data);
        log.add(entry);
        Assertions.assertNull(state.apply(entry));
    }

    private CommandResult submit(CommandKind kind, byte[] body, long proposedTerm, @Nullable Membership next) {
        Command command = new Command(
                kind,
                log.size() + 1000L,
                ID,
                principal.revision(),
                proposedTerm,
                principal.user(),
                ByteString.copyFrom(body));
        Entry entry = next == null
                ? new Entry(log.size() + 1L, term, EntryKind.NORMAL, command.encode())
                : new Entry(log.size() + 1L, term, EntryKind.CONFIG, new ConfigEntry(next, command.encode()).encode());
        log.add(entry);
        long[] reserved = new long[1];
        CommandResult outcome = state.apply(entry, (bytes, held) -> {
            boolean fits = bytes <= responseBudgetBytes - reserved[0];
            reserved[0] += fits ? bytes : 0;
            return fits;
        });
        if (outcome == null) {
            throw new IllegalStateException("a command must have an outcome");
        }
        Assertions.assertEquals(entry.index(), outcome.index());
        Assertions.assertEquals(command.requestId(), outcome.requestId());
        Assertions.assertEquals(outcome.response() == null, outcome.error() != null);
        Assertions.assertEquals(state.kv().revision(), outcome.revision());
        Assertions.assertEquals(reserved[0], outcome.responseBytes(), "bytes reserved for the response");
        return outcome;
    }

    /** Submits a command that must succeed, and returns its response. */
    <T extends MessageLite> T ok(Class<T> type, CommandKind kind, MessageLite body) {
        CommandResult outcome = submit(kind, body);
        EtcdException error = outcome.error();
        if (error != null) {
            throw error;
        }
        return Objects.requireNonNull(type.cast(outcome.response()));
    }

    /** Submits a command that must fail with this error and change nothing. */
    void assertRejected(EtcdError expected, CommandKind kind, MessageLite body) {
        long revision = state.kv().revision();
        EtcdException error = submit(kind, body).error();
        Assertions.assertNotNull(error, "not rejected");
        Assertions.assertEquals(expected.text(), error.text());
        Assertions.assertEquals(expected.code(), error.code());
        Assertions.assertEquals(revision, state.kv().revision());
    }

    public long put(String key, String value) {
        return put(key, value, 0);
    }

    long put(String key, String value, long lease) {
        return submitOk(
                CommandKind.PUT,
                PutRequest.newBuilder()
                        .setKey(bytes(key))
                        .setValue(bytes(value))
                        .setLease(lease)
                        .build());
    }

    long delete(String key) {
        return submitOk(CommandKind.DELETE_RANGE, deleteRequest(key, "", false));
    }

    DeleteRangeResponse deleteRange(String key, String end) {
        return ok(DeleteRangeResponse.class, CommandKind.DELETE_RANGE, deleteRequest(key, end, true));
    }

    TxnResponse txn(TxnRequest.Builder request) {
        return ok(TxnResponse.class, CommandKind.TXN, request.build());
    }

    void grant(long id, long ttlSeconds) {
        submitOk(
                CommandKind.LEASE_GRANT,
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build());
    }

    long revoke(long id) {
        return submitOk(
                CommandKind.LEASE_REVOKE,
                LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    CommandResult expire(long proposedTerm, LeaseExpiry.Item... leases) {
        return submit(CommandKind.LEASE_EXPIRE, new LeaseExpiry(List.of(leases)).encode(), proposedTerm);
    }

    public void compact(long revision) {
        submitOk(
                CommandKind.COMPACT,
                CompactionRequest.newBuilder().setRevision(revision).build());
    }

    /** Compacts and completes the sweep. */
    void compactFully(long revision) {
        compact(revision);
        while (state.compactionPending()) {
            state.compactStep(1);
        }
    }

    private long submitOk(CommandKind kind, MessageLite body) {
        CommandResult outcome = submit(kind, body);
        EtcdException error = outcome.error();
        if (error != null) {
            throw error;
        }
        return outcome.revision();
    }

    void seal() {
        unwritten.add(state.seal());
    }

    /** Writes the oldest sealed batch, if there is one, and reports it as flushed. */
    void writeOne() {
        StateBatch batch = unwritten.poll();
        if (batch != null) {
            file.write(batch);
            state.flushed(batch.meta().applied());
        }
    }

    /** Seals and writes everything. */
    public void flush() {
        seal();
        while (!unwritten.isEmpty()) {
            writeOne();
        }
    }

    /** Crashes and restarts from file and log. */
    void restart() {
        unwritten.clear();
        state = new ReplicatedState(file.image(), file, limits, maxChanges);
        replay();
    }

    private void replay() {
        for (Entry entry : log.subList((int) state.applied(), log.size())) {
            state.apply(entry);
        }
    }

    /** The key, or an empty message if it does not exist. */
    KeyValue get(String key) {
        return get(key, 0);
    }

    KeyValue get(String key, long revision) {
        List<KeyValue> kvs = state.kv()
                .range(
                        RangeRequest.newBuilder()
                                .setKey(bytes(key))
                                .setRevision(revision)
                                .build(),
                        ResponseSizeCheck.UNBOUNDED)
                .body()
                .getKvsList();
        return kvs.isEmpty() ? KeyValue.getDefaultInstance() : kvs.get(0);
    }

    boolean contains(String key) {
        return !get(key).getKey().isEmpty();
    }

    static DeleteRangeRequest deleteRequest(String key, String end, boolean previous) {
        return DeleteRangeRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(end))
                .setPrevKv(previous)
                .build();
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
