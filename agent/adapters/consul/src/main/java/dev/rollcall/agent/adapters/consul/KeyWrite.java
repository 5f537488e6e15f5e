package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.TxnRequest;
import org.jspecify.annotations.Nullable;

/**
 * A write of one Consul key. From the state of the key it derives the result, and the transaction that changes the key if
 * that state is still current.
 *
 * @param flags unsigned number that belongs to the client
 */
public record KeyWrite(ByteString key, ByteString value, long flags, Condition condition) {

    /** When the key is written. */
    public sealed interface Condition permits Always, IfUnchanged, Acquire, Release {}

    /** Writes the key, also if a session holds its lock. */
    public record Always() implements Condition {}

    /** Writes the key if it was last written at this index; 0 if it must not exist. */
    public record IfUnchanged(long modifyIndex) implements Condition {}

    /** Writes and locks the key if it is not locked by another session. */
    public record Acquire(Session session) implements Condition {}

    /** Writes and unlocks the key if this session holds the lock. */
    public record Release(String sessionId) implements Condition {}

    /**
     * What to do.
     *
     * @param result result of the write
     * @param txn transaction that the result depends on; null if nothing has to be written
     */
    public record Plan(boolean result, @Nullable TxnRequest txn) {
        private static final Plan REFUSED = new Plan(false, null);
        private static final Plan UNCHANGED = new Plan(true, null);
    }

    public Plan plan(KeyState state) {
        KeyInfo before = state.keyInfo();
        String holder = state.holder();
        KeyInfo after = new KeyInfo(flags, before.lockIndex());
        // A value belongs to a lease only while a session with the behavior "delete" holds its lock.
        // The info has the same one, and a locked key always has an info.
        long lease = holder == null || state.info() == null ? 0 : state.info().getLease();
        if (condition instanceof Acquire acquire) {
            Session session = acquire.session();
            if (!session.id().equals(holder)) {
                return holder == null && state.lockDelay() == null ? lock(state, session) : Plan.REFUSED;
            }
        } else if (condition instanceof Release release) {
            TxnRequest.Builder unlock = write(state, after, 0)
                    .addSuccess(TxnParts.delete(StoreKeys.lock(key)))
                    .addSuccess(TxnParts.delete(StoreKeys.lockDelay(key)));
            return release.sessionId().equals(holder) ? new Plan(true, unlock.build()) : Plan.REFUSED;
        } else if (condition instanceof IfUnchanged expected && expected.modifyIndex() != state.modifyIndex()) {
            return Plan.REFUSED;
        }
        if (state.value() != null && state.sameValue() && before.equals(after)) {
            return Plan.UNCHANGED;
        }
        TxnRequest.Builder txn = write(state, after, lease);
        if (condition instanceof IfUnchanged) {
            txn.addCompare(unchanged(StoreKeys.value(key), state.value()));
        }
        return new Plan(true, txn.build());
    }

    private Plan lock(KeyState state, Session session) {
        ByteString id = ByteString.copyFromUtf8(session.id());
        long lease = session.deletesKeys() ? session.lease() : 0;
        TxnRequest.Builder txn = write(state, new KeyInfo(flags, state.keyInfo().lockIndex() + 1), lease)
                .addCompare(unchanged(StoreKeys.lockDelay(key), null))
                .addCompare(TxnParts.createdAt(StoreKeys.session(session.id()), session.createIndex()))
                .addCompare(TxnParts.hasLease(StoreKeys.session(session.id()), session.lease()))
                .addSuccess(TxnParts.put(StoreKeys.lock(key), id, session.lease()));
        if (session.lockDelayLease() != 0) {
            txn.addSuccess(TxnParts.put(StoreKeys.lockDelay(key), id, session.lockDelayLease()));
        }
        return new Plan(true, txn.build());
    }

    /** Begins a transaction that writes the value and its info, unless another write changed the lock or the info. */
    private TxnRequest.Builder write(KeyState state, KeyInfo after, long lease) {
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(unchanged(StoreKeys.info(key), state.info()))
                .addCompare(unchanged(StoreKeys.lock(key), state.lock()))
                .addSuccess(TxnParts.put(StoreKeys.value(key), value, lease));
        KeyValue info = state.info();
        if (after.equals(KeyInfo.NONE)) {
            if (info != null) {
                txn.addSuccess(TxnParts.delete(StoreKeys.info(key)));
            }
        } else if (info == null || info.getLease() != lease || !after.equals(state.keyInfo())) {
            txn.addSuccess(TxnParts.put(StoreKeys.info(key), after.encode(), lease));
        }
        return txn;
    }

    static Compare unchanged(ByteString storeKey, @Nullable KeyValue part) {
        return TxnParts.modifiedAt(storeKey, KeyState.revisionOf(part));
    }
}
