package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.EntryList;
import dev.rollcall.agent.adapters.consul.KeyOperations;
import dev.rollcall.agent.adapters.consul.KeyState;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangeScan;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Provides the entries that a transaction returns, in parts. Stored values are read when they are due, at the revision that
 * the transaction has seen, because a tree can have any size.
 */
public final class Results {
    private static final int PAGE_KEYS = 32;

    private final KeyOperations keys;
    private final Snapshot snapshot;
    private final Revisions revisions;
    private final boolean stale;
    private final Deque<Result> remaining;
    /** Where the tree that is being read continues. */
    private @Nullable ByteString nextKey;
    /** The keys that earlier operations have written in that tree, and that are not listed yet. */
    private final Deque<ByteString> written = new ArrayDeque<>();

    /**
     * @param before the revision that the operations have seen
     * @param after the revision of their writes
     * @param created the CreateIndex of keys that were read at {@code before}; 0 for absent ones
     */
    record Revisions(long before, long after, Map<ByteString, Long> created) {}

    Results(KeyOperations keys, Snapshot snapshot, Revisions revisions, boolean stale, List<Result> results) {
        this.keys = keys;
        this.snapshot = snapshot;
        this.revisions = revisions;
        this.stale = stale;
        this.remaining = new ArrayDeque<>(results);
    }

    public boolean isDone() {
        return remaining.isEmpty();
    }

    /** Whether one part, without values, has all remaining entries. */
    public boolean isSmall() {
        return remaining.stream().allMatch(Results::isSmall);
    }

    private static boolean isSmall(@Nullable Result result) {
        return result instanceof Result.Known known && !known.withValue();
    }

    /** Returns the next entries. A part can be empty although more follow. */
    public Future<List<JsonObject>> next() {
        List<JsonObject> entries = new ArrayList<>();
        while (isSmall(remaining.peek())) {
            entries.add(entry((Result.Known) remaining.remove()));
        }
        if (remaining.peek() instanceof Result.Tree listed) {
            return nextOfTree(listed, entries);
        }
        Result result = remaining.poll();
        if (result instanceof Result.Stored stored) {
            return keys.read(stored.key(), stale, revisions.before()).map(state -> {
                entries.add(entry(new Result.Known(stored.key(), state, true)));
                return entries;
            });
        }
        if (result instanceof Result.Known known) {
            entries.add(entry(known));
        }
        return Future.succeededFuture(entries);
    }

    private Future<List<JsonObject>> nextOfTree(Result.Tree listed, List<JsonObject> entries) {
        Changes changes = listed.changes();
        KeyRange range = KeyRange.prefix(StoreKeys.value(listed.prefix()));
        if (nextKey == null) {
            changes.within(range).forEach((storeKey, put) -> written.add(StoreKeys.strip(StoreKeys.VALUES, storeKey)));
        }
        RangeRequest request = range.request()
                .setKey(nextKey == null ? range.start() : nextKey)
                .setLimit(PAGE_KEYS)
                .setRevision(revisions.before())
                .setSerializable(stale)
                .build();
        return new RangeScan(keys.client(), false)
                .page(request)
                .compose(page -> EntryList.withDetails(keys.client(), page.getKvsList(), revisions.before(), stale)
                        .map(stored -> {
                            for (int at = 0; at < stored.size(); at++) {
                                ByteString storeKey = page.getKvs(at).getKey();
                                addWritten(changes, StoreKeys.strip(StoreKeys.VALUES, storeKey), entries);
                                if (!changes.touches(storeKey)) {
                                    entries.add(stored.get(at));
                                }
                                nextKey = KeyRange.after(storeKey);
                            }
                            if (!page.getMore()) {
                                addWritten(changes, null, entries);
                                remaining.remove();
                                nextKey = null;
                            }
                            return entries;
                        }));
    }

    /** @param last the last key to add; null for all */
    private void addWritten(Changes changes, @Nullable ByteString last, List<JsonObject> entries) {
        while (!written.isEmpty() && (last == null || Changes.ORDER.compare(written.element(), last) <= 0)) {
            ByteString key = written.remove();
            entries.add(entry(new Result.Known(key, changes.state(key, snapshot.key(key), false), true)));
        }
    }

    private JsonObject entry(Result.Known known) {
        KeyState state = known.state();
        KeyValue found = state.value();
        if (found == null) {
            return EntryList.entry(
                    KeyValue.newBuilder().setKey(StoreKeys.value(known.key())).build(), null, null);
        }
        KeyValue.Builder value = found.toBuilder();
        if (found.getModRevision() == Changes.PENDING) {
            KeyValue old = snapshot.key(known.key()).value();
            long created = revisions.created().getOrDefault(known.key(), old == null ? 0 : old.getCreateRevision());
            value.setCreateRevision(created == 0 ? revisions.after() : created).setModRevision(revisions.after());
        }
        return EntryList.entry((known.withValue() ? value : value.clearValue()).build(), state.info(), state.lock());
    }
}
