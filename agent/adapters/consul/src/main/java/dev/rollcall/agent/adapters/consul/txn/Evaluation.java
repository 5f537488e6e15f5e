package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.KeyState;
import dev.rollcall.agent.adapters.consul.KeyWrite;
import dev.rollcall.agent.adapters.consul.Session;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.adapters.consul.txn.Outcome.Failure;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.json.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the operations of a transaction on a snapshot, each seeing the changes of the earlier ones. As in Consul, it goes on
 * after an operation has failed, and reports all failures. Their texts are Consul's.
 */
final class Evaluation {
    private final Snapshot snapshot;
    private final Changes changes = new Changes();
    private final Commit commit;
    private final List<Result> results = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    /** Consul finds these before it runs any operation, and then reports no others. */
    private final List<Failure> lockDelays = new ArrayList<>();
    /** Keys whose stored value, or its absence, has decided something. */
    private final Set<ByteString> compared = new HashSet<>();
    /** Keys whose stored flags and lock have. */
    private final Set<ByteString> used = new LinkedHashSet<>();

    private final Set<ByteString> written = new LinkedHashSet<>();

    Evaluation(List<Operation> operations, Snapshot snapshot) {
        this.snapshot = snapshot;
        this.commit = new Commit(snapshot.revision);
        for (int index = 0; index < operations.size(); index++) {
            String failure = run(index, operations.get(index));
            if (failure != null) {
                failures.add(new Failure(index, failure));
            }
        }
    }

    List<Failure> failures() {
        return lockDelays.isEmpty() ? failures : lockDelays;
    }

    List<Result> results() {
        return results;
    }

    /** Whether the commit writes the value of a key, for which the store checks the permission. */
    boolean changes(ByteString key) {
        return failures().isEmpty() && changes.touches(StoreKeys.value(key));
    }

    /** Returns why the operation fails; null if it succeeds. */
    private @Nullable String run(int index, Operation op) {
        KeyState state = state(op);
        KeyValue value = state.value();
        String key = Json.encode(op.key().toStringUtf8());
        return switch (Objects.requireNonNull(op.verb())) {
            case SET -> write(op, state, new KeyWrite.Always(), "");
            case CAS -> {
                compare(op);
                String stale = "failed to set key " + key + ", index is stale";
                yield write(op, state, new KeyWrite.IfUnchanged(op.index()), stale);
            }
            case LOCK -> op.session().isEmpty() ? "missing session" : lock(index, op, state, key);
            case UNLOCK -> {
                String notHeld = "failed to unlock key " + key + ", lock isn't held, or is held by another session";
                KeyWrite.Release release = new KeyWrite.Release(op.session());
                yield op.session().isEmpty() ? "missing session" : write(op, state, release, notHeld);
            }
            case DELETE -> delete(op.key(), state);
            case DELETE_CAS -> {
                compare(op);
                yield value == null || state.modifyIndex() == op.index()
                        ? delete(op.key(), state)
                        : "failed to delete key " + key + ", index is stale";
            }
            case DELETE_TREE -> deleteTree(op.key());
            case GET -> value == null ? "key " + key + " doesn't exist" : get(op, state, true);
            case GET_OR_EMPTY -> get(op, state, false);
            case GET_TREE -> {
                results.add(new Result.Tree(op.key(), changes.copy()));
                yield null;
            }
            case CHECK_INDEX -> {
                if (value == null) {
                    yield "failed to check index, key " + key + " doesn't exist";
                }
                // The store has not assigned the revision of this transaction yet.
                String current =
                        state.modifyIndex() == Changes.PENDING ? "of this transaction" : "" + state.modifyIndex();
                yield state.modifyIndex() == op.index()
                        ? checked(op, state)
                        : "failed index check for key " + key + ", current modify index " + current + " != "
                                + Long.toUnsignedString(op.index());
            }
            case CHECK_SESSION -> {
                if (value == null) {
                    yield "failed to check session, key " + key + " doesn't exist";
                }
                String holder = Objects.toString(state.holder(), "");
                yield holder.equals(op.session())
                        ? checked(op, state)
                        : "failed session check for key " + key + ", current session " + Json.encode(holder) + " != "
                                + Json.encode(op.session());
            }
            case CHECK_NOT_EXISTS -> {
                compare(op);
                yield value == null ? null : "key " + key + " exists";
            }
        };
    }

    private KeyState state(Operation op) {
        KeyValue own = changes.part(StoreKeys.value(op.key()), null);
        ByteString value = op.value();
        boolean sameValue = own == null ? snapshot.hasValue(op.key(), value) : value.equals(own.getValue());
        return changes.state(op.key(), snapshot.key(op.key()), sameValue);
    }

    private void compare(Operation op) {
        if (!changes.touches(StoreKeys.value(op.key()))) {
            compared.add(op.key());
            used.add(op.key());
        }
    }

    private @Nullable String checked(Operation op, KeyState state) {
        compare(op);
        results.add(new Result.Known(op.key(), state, false));
        return null;
    }

    private @Nullable String write(Operation op, KeyState state, KeyWrite.Condition condition, String refusal) {
        KeyWrite.Plan plan = new KeyWrite(op.key(), op.value(), op.flags(), condition).plan(state);
        if (!plan.result()) {
            return refusal;
        }
        TxnRequest txn = plan.txn();
        if (txn == null) {
            return checked(op, state);
        }
        used.add(op.key());
        written.add(op.key());
        txn.getSuccessList().forEach(changes::apply);
        results.add(new Result.Known(op.key(), state(op), false));
        return null;
    }

    private @Nullable String lock(int index, Operation op, KeyState state, String key) {
        if (state.holder() == null && state.lockDelay() != null) {
            lockDelays.add(new Failure(index, "failed to lock key " + key + " due to lock delay"));
        }
        Session session = snapshot.sessions.get(op.session());
        if (session == null) {
            return "invalid session " + Json.encode(op.session());
        }
        if (snapshot.key(op.key()).lock() == null) {
            commit.unwritten(KeyRange.key(StoreKeys.lockDelay(op.key())));
        }
        commit.hasLease(StoreKeys.session(session.id()), session.lease());
        return write(op, state, new KeyWrite.Acquire(session), "failed to lock key " + key + ", lock is already held");
    }

    /** The marker is deleted only with a lock. Without one, it stands for a lock-delay that is running. */
    private @Nullable String delete(ByteString key, KeyState state) {
        used.add(key);
        changes.apply(TxnParts.delete(StoreKeys.value(key)));
        if (state.info() != null) {
            changes.apply(TxnParts.delete(StoreKeys.info(key)));
        }
        if (state.lock() != null) {
            changes.apply(TxnParts.delete(StoreKeys.lock(key)));
            changes.apply(TxnParts.delete(StoreKeys.lockDelay(key)));
        }
        return null;
    }

    private @Nullable String deleteTree(ByteString prefix) {
        KeyRange locks = KeyRange.prefix(StoreKeys.lock(prefix));
        commit.unwritten(locks);
        for (ByteString lock : List.copyOf(changes.within(locks).keySet())) {
            changes.apply(TxnParts.delete(StoreKeys.lockDelay(StoreKeys.strip(StoreKeys.LOCKS, lock))));
        }
        TxnRequest deletion = Objects.requireNonNull(snapshot.treeDeletions.get(prefix));
        deletion.getSuccessList().forEach(changes::apply);
        return null;
    }

    /** A stored value is read afterwards, so that a write of it does not make the transaction start again. */
    private @Nullable String get(Operation op, KeyState state, boolean required) {
        if (changes.touches(StoreKeys.value(op.key()))) {
            results.add(new Result.Known(op.key(), state, true));
        } else {
            if (required) {
                commit.exists(StoreKeys.value(op.key()));
            }
            results.add(new Result.Stored(op.key()));
        }
        return null;
    }

    /** Returns the transaction of the store; null if nothing has to be written. */
    @Nullable
    TxnRequest commit() {
        if (changes.isEmpty() || !failures().isEmpty()) {
            return null;
        }
        used.forEach(this::guard);
        // A key that is written without a condition can have got another CreateIndex meanwhile.
        List<RequestOp> reads = written.stream()
                .filter(key -> !compared.contains(key))
                .map(key -> TxnParts.get(
                        KeyRange.key(StoreKeys.value(key)).request().setKeysOnly(true)))
                .toList();
        return commit.build(reads, changes.operations());
    }

    /**
     * Adds the fewest conditions that keep the evaluation valid. Each change of the flags or the lock of a key also writes its
     * value, each new lock also its info, and a deletion removes all three. Only a lock can vanish alone.
     */
    private void guard(ByteString key) {
        KeyState stored = snapshot.key(key);
        boolean locked = stored.lock() != null;
        if (locked) {
            require(StoreKeys.lock(key), stored.lock(), true);
        }
        if (compared.contains(key)) {
            require(StoreKeys.value(key), stored.value(), !locked);
        } else {
            ByteString info = StoreKeys.info(key);
            boolean replaced = changes.touches(info) && (!changes.puts(info) || stored.lockIndex() == 0);
            if (replaced && !locked) {
                // Concurrent changes of the flags do not matter. A lock that comes and goes meanwhile is not counted in
                // the LockIndex, which each write resets in Consul.
                commit.unwritten(KeyRange.key(StoreKeys.lock(key)));
            } else {
                require(info, stored.info(), !locked);
            }
        }
    }

    private void require(ByteString storeKey, @Nullable KeyValue stored, boolean mustRemain) {
        if (stored != null && mustRemain) {
            commit.unchanged(stored);
        } else {
            commit.unwritten(KeyRange.key(storeKey));
        }
    }
}
