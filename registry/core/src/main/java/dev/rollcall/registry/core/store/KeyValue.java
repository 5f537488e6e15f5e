package dev.rollcall.registry.core.store;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The operations of a replicated key-value store that discovery needs. Reads are linearizable unless they ask otherwise.
 * Methods may be called from any thread. Futures complete on the caller's Vert.x context if there is one.
 *
 * <p>If a future fails, the outcome is unknown, unless it is a {@link KeyValueException} whose code says otherwise.
 */
public interface KeyValue {

    /**
     * A stored key and value, both UTF-8 text.
     *
     * @param modRevision revision of the last change
     * @param lease id of the attached lease, 0 for none
     */
    record Pair(String key, String value, long createRevision, long modRevision, long lease) {}

    /**
     * A range of keys to read. Has no descending order, because etcd reads the complete range before it sorts.
     *
     * @param from first key
     * @param to end of the range, exclusive
     * @param limit maximum number of pairs
     * @param keysOnly whether the values are left empty
     * @param revision store revision to read at, 0 for the current one
     * @param serializable whether one member responds with what it has applied, which works without a quorum
     */
    record Range(String from, String to, int limit, boolean keysOnly, long revision, boolean serializable) {}

    /**
     * First pairs of a {@link Range}, in key order.
     *
     * @param revision current store revision, also if the range was read at an earlier one
     * @param more whether the range has more pairs; a page of large values may end before the limit
     */
    record Page(long revision, List<Pair> pairs, boolean more) {}

    /**
     * End of a {@link #scan}.
     *
     * @param revision store revision at which the pairs were read
     * @param ageMs upper bound of the time since the member last had every acknowledged write; 0 if the scan was linearizable
     */
    record Scan(long revision, long ageMs) {}

    /**
     * The recently changed pairs of a {@link Range}.
     *
     * @param storeId changes when the store is founded, restored or forced to continue; 0 if the store has none
     * @param revision current store revision, also if the range was read at an earlier one
     * @param keys number of keys in the range, including the older ones and those beyond the limit
     */
    record Sample(long storeId, long revision, long keys, List<Pair> pairs) {}

    /** Condition of a transaction: the key's {@code modRevision}, or 0 if the key must not exist. */
    record Compare(String key, long modRevision) {}

    /** Operation of a transaction. */
    sealed interface Op permits Put, Delete, Get {}

    /** Writes a key, attached to a lease (0 for none). */
    record Put(String key, String value, long lease) implements Op {
        /** In place of a lease: the key keeps the one that it has. This needs no permission for the other keys of that lease. */
        public static final long SAME_LEASE = Long.MIN_VALUE;
    }

    /** Deletes a key. */
    record Delete(String key) implements Op {}

    /** Reads a key. */
    record Get(String key) implements Op {}

    /**
     * Result of a transaction.
     *
     * @param succeeded whether all compares were true
     * @param revision store revision after the transaction
     * @param found pairs returned by its {@link Get} operations, in order
     */
    record TxnResult(boolean succeeded, long revision, List<Pair> found) {}

    /** A granted lease and its actual TTL in seconds. */
    record Grant(long leaseId, long ttlSeconds) {}

    /**
     * What the holder of a lease needs to verify its keys without reading them.
     *
     * @param storeId as in {@link Sample}
     * @param revision store revision up to which the digest includes all changes
     * @param digest the sum of {@link #digestOf} for all keys of the lease
     */
    record LeaseState(long storeId, long revision, long digest) {
        public static long digestOf(long modRevision) {
            return modRevision * modRevision * modRevision;
        }
    }

    /** Change of one key. For a deletion, {@code deleted} is true and the value is empty. */
    record Change(Pair pair, boolean deleted) {}

    /**
     * Receives watch events in order, always on the same Vert.x context. No call follows {@code compacted} or {@code
     * closed}.
     */
    interface WatchHandler {
        /** Receives all changes of one or more revisions, up to and including {@code revision}. */
        void changes(long revision, List<Change> changes);

        /** The requested revisions are compacted. The caller has to list again and watch from there. */
        void compacted(long compactRevision);

        /** The watch stream ended. The caller can watch again from the revision after the last one it received. */
        void closed(Throwable cause);
    }

    /** An open watch. */
    interface Watch {
        void close();

        /** Completes when the store has accepted the watch. */
        Future<Void> opened();

        /** Closes a watch that misses changes. Other watches on the same stream end, so that they are opened again. */
        void abort();
    }

    /**
     * Lists a prefix in pages, so that it need not fit into memory. A value that is too large to receive may be empty.
     *
     * @param stale whether to read one member's applied state, which works without a quorum. Fails if the member cannot tell how old
     *     its data is, because it may never have received any
     * @param pages receives the pages in order, before the future completes; an exception from it fails the list
     */
    Future<Scan> scan(String prefix, boolean stale, Consumer<List<Pair>> pages);

    /**
     * Counts the keys of a range, and reads those that were last changed at {@code minModRevision} or later. Shows
     * whether the store still has the history that the caller knows. Fails like {@link #range}.
     */
    Future<Sample> sample(Range range, long minModRevision);

    /**
     * Reads a range of keys. Fails with a {@link KeyValueException} for which {@link KeyValueException#isCompacted} is
     * true if its revision is no longer available.
     */
    Future<Page> range(Range range);

    /**
     * Runs a transaction: the {@code success} operations if all compares are true, otherwise the {@code failure}
     * operations.
     */
    Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure);

    /** Grants a lease; the store chooses its id. */
    Future<Grant> grant(long ttlSeconds);

    /** Like {@link #grant}, for a lease that any agent may renew, so that the end of this one says nothing about its holder. */
    Future<Grant> grantForClient(long ttlSeconds);

    /**
     * Renews a lease and returns its TTL in seconds, or 0 if it is unknown or expired. All renewals of an agent share
     * one stream.
     */
    Future<Long> renew(long leaseId);

    /** Returns the whole seconds until a lease ends; at most 0 if it does not exist, or is being revoked. Does not renew it. */
    Future<Long> remainingSeconds(long leaseId);

    default Future<Boolean> leaseExists(long leaseId) {
        return remainingSeconds(leaseId).map(seconds -> seconds > 0);
    }

    /** Returns the keys that are attached to a lease; none if it does not exist. */
    Future<List<String>> leaseKeys(long leaseId);

    /** Revokes a lease and deletes its keys. Succeeds if the lease is unknown. */
    Future<Void> revoke(long leaseId);

    /**
     * Watches a prefix. The watch does not reconnect.
     *
     * @param fromRevision first revision; 0 for changes from now on, which begin with an empty list of changes
     */
    Watch watch(String prefix, long fromRevision, WatchHandler handler);

    /** Like {@link #watch}, for a single key. */
    Watch watchKey(String key, long fromRevision, WatchHandler handler);

    /** Reads the state of a lease. Fails with UNIMPLEMENTED if the store is etcd, which cannot watch a lease. */
    Future<LeaseState> leaseState(long leaseId);

    /** Watches the changes of keys that have this lease before or after the change. Called only after {@link #leaseState} has succeeded. */
    Watch watchLease(long leaseId, long fromRevision, WatchHandler handler);

    /** Returns when this client may catch up, and how many others there are. */
    Pacing pacing();

    /**
     * Sets the listener of other calls which show that the store is current, and so can replace a probe.
     *
     * @param listener receives the milliseconds since the call began
     */
    void onConfirmed(LongConsumer listener);

    /**
     * Sets the listener of the store's notices about agents. It gets keys of instances that this client watches, and whether their agent is
     * missing or has returned. Call it before the first watch. A store without such notices never calls it.
     */
    void onMissingAgents(BiConsumer<List<String>, Boolean> listener);
}
