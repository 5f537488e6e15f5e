package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A simple reference implementation of the store: a full copy of all keys for every revision, with ASCII keys and
 * without files or limits. A command runs on a copy, and returns null without any effect if a part of it fails.
 */
public final class ReferenceModel {
    /** Keys with their current state. */
    private static final class Snapshot extends TreeMap<String, KeyValue> {
        private static final long serialVersionUID = 1;

        Snapshot copy() {
            Snapshot copy = new Snapshot();
            copy.putAll(this);
            return copy;
        }
    }

    private static final class Rejected extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** Snapshot i is revision i + 1. */
    private final List<Snapshot> history = new ArrayList<>(List.of(new Snapshot()));
    /** Events of each revision in order. */
    private final List<List<String>> events = new ArrayList<>(List.of(List.of()));

    public final TreeMap<Long, Long> leaseGrants = new TreeMap<>();
    public long compacted;

    private Snapshot current = new Snapshot();
    private List<String> changes = new ArrayList<>();

    public long revision() {
        return history.size();
    }

    /** Events of a revision: {@code +key} or {@code -key}. */
    public List<String> events(long revision) {
        return events.get((int) revision - 1);
    }

    /** Keys of a lease in order. */
    List<String> keysOf(long lease) {
        List<String> keys = new ArrayList<>();
        newest().forEach((key, kv) -> {
            if (kv.getLease() == lease) {
                keys.add(key);
            }
        });
        return keys;
    }

    public @Nullable PutResponse put(PutRequest request) {
        return attempt(() -> putOp(request));
    }

    public @Nullable DeleteRangeResponse delete(DeleteRangeRequest request) {
        return attempt(() -> deleteOp(request));
    }

    public @Nullable TxnResponse txn(TxnRequest request) {
        Snapshot before = newest();
        return attempt(() -> txnOp(request, before).clearHeader().build());
    }

    public boolean revoke(long lease) {
        if (leaseGrants.remove(lease) == null) {
            return false;
        }
        for (String key : keysOf(lease)) {
            current.remove(key);
            changes.add("-" + key);
        }
        finish();
        return true;
    }

    /** The response at an existing revision, 0 for the newest. */
    public RangeResponse range(RangeRequest request, long revision) {
        return rangeOf(request, revision == 0 ? newest() : history.get((int) revision - 1));
    }

    /** A key at an existing revision; null if it did not exist. */
    public @Nullable KeyValue get(String key, long revision) {
        return history.get((int) revision - 1).get(key);
    }

    /** Whether all conditions of a transaction hold at an existing revision. */
    public boolean succeeds(TxnRequest request, long revision) {
        return request.getCompareList().stream().allMatch(compare -> holds(compare, history.get((int) revision - 1)));
    }

    private Snapshot newest() {
        return history.get(history.size() - 1);
    }

    private interface Op<T> {
        T run();
    }

    private <T> @Nullable T attempt(Op<T> op) {
        current = newest().copy();
        changes = new ArrayList<>();
        try {
            T response = op.run();
            finish();
            return response;
        } catch (Rejected e) {
            current = newest().copy();
            changes = new ArrayList<>();
            return null;
        }
    }

    private void finish() {
        if (!changes.isEmpty()) {
            history.add(current.copy());
            events.add(List.copyOf(changes));
            changes = new ArrayList<>();
        }
    }

    private PutResponse putOp(PutRequest request) {
        String key = request.getKey().toStringUtf8();
        KeyValue previous = current.get(key);
        if (previous == null && (request.getIgnoreValue() || request.getIgnoreLease())) {
            throw new Rejected();
        }
        if (request.getLease() != 0 && !leaseGrants.containsKey(request.getLease())) {
            throw new Rejected();
        }
        KeyValue old = previous == null ? KeyValue.getDefaultInstance() : previous;
        KeyValue.Builder made = KeyValue.newBuilder()
                .setKey(request.getKey())
                .setCreateRevision(previous == null ? revision() + 1 : old.getCreateRevision())
                .setModRevision(revision() + 1)
                .setVersion(old.getVersion() + 1)
                .setValue(request.getIgnoreValue() ? old.getValue() : request.getValue())
                .setLease(request.getIgnoreLease() ? old.getLease() : request.getLease());
        current.put(key, made.build());
        changes.add("+" + key);
        PutResponse.Builder response = PutResponse.newBuilder();
        return previous != null && request.getPrevKv()
                ? response.setPrevKv(previous).build()
                : response.build();
    }

    private DeleteRangeResponse deleteOp(DeleteRangeRequest request) {
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        List<KeyValue> deleted = new ArrayList<>(in(
                        current,
                        request.getKey().toStringUtf8(),
                        request.getRangeEnd().toStringUtf8())
                .values());
        for (KeyValue kv : deleted) {
            current.remove(kv.getKey().toStringUtf8());
            changes.add("-" + kv.getKey().toStringUtf8());
            if (request.getPrevKv()) {
                response.addPrevKvs(kv);
            }
        }
        return response.setDeleted(deleted.size()).build();
    }

    private TxnResponse.Builder txnOp(TxnRequest request, Snapshot before) {
        boolean succeeded = request.getCompareList().stream().allMatch(compare -> holds(compare, before));
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
        for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
            ResponseOp.Builder opResponse = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_PUT -> {
                    if (op.getRequestPut().getIgnoreValue()
                            && !before.containsKey(op.getRequestPut().getKey().toStringUtf8())) {
                        throw new Rejected();
                    }
                    PutResponse.Builder put = putOp(op.getRequestPut()).toBuilder();
                    opResponse.setResponsePut(put.setHeader(header()));
                }
                case REQUEST_DELETE_RANGE -> {
                    DeleteRangeResponse.Builder delete = deleteOp(op.getRequestDeleteRange()).toBuilder();
                    opResponse.setResponseDeleteRange(delete.setHeader(header()));
                }
                case REQUEST_RANGE -> {
                    long at = op.getRequestRange().getRevision();
                    if (at > revision() || (at > 0 && at < compacted)) {
                        throw new Rejected();
                    }
                    RangeResponse range = rangeOf(op.getRequestRange(), at == 0 ? current : history.get((int) at - 1));
                    opResponse.setResponseRange(range.toBuilder().setHeader(header()));
                }
                default -> {
                    TxnResponse.Builder nested = txnOp(op.getRequestTxn(), before);
                    opResponse.setResponseTxn(nested.setHeader(ResponseHeader.getDefaultInstance()));
                }
            }
            response.addResponses(opResponse);
        }
        return response;
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setRevision(revision() + (changes.isEmpty() ? 0 : 1))
                .build();
    }

    private static boolean holds(Compare compare, Snapshot snapshot) {
        SortedMap<String, KeyValue> kvs = in(
                snapshot, compare.getKey().toStringUtf8(), compare.getRangeEnd().toStringUtf8());
        boolean byValue = compare.getTarget() == Compare.CompareTarget.VALUE;
        if (kvs.isEmpty()) {
            return !byValue && holds(compare, KeyValue.getDefaultInstance());
        }
        return kvs.values().stream().allMatch(kv -> holds(compare, kv));
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        int order = switch (compare.getTarget()) {
            case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
            case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
            case LEASE -> Long.compare(kv.getLease(), compare.getLease());
            default -> kv.getValue().toStringUtf8().compareTo(compare.getValue().toStringUtf8());
        };
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            default -> order < 0;
        };
    }

    private static RangeResponse rangeOf(RangeRequest request, Snapshot snapshot) {
        List<KeyValue> kvs = new ArrayList<>(in(
                        snapshot,
                        request.getKey().toStringUtf8(),
                        request.getRangeEnd().toStringUtf8())
                .values());
        RangeResponse.Builder response = RangeResponse.newBuilder().setCount(kvs.size());
        if (request.getCountOnly()) {
            return response.build();
        }
        kvs.removeIf(kv -> kv.getModRevision() < request.getMinModRevision());
        // Equal elements remain in key order for either direction.
        boolean byMod = request.getSortTarget() == RangeRequest.SortTarget.MOD;
        Comparator<KeyValue> order = byMod
                ? Comparator.comparingLong(KeyValue::getModRevision)
                : Comparator.comparing(kv -> kv.getKey().toStringUtf8());
        boolean descending = request.getSortOrder() == RangeRequest.SortOrder.DESCEND;
        boolean unordered = request.getSortOrder() == RangeRequest.SortOrder.NONE && request.getMinModRevision() == 0;
        if (byMod && unordered && request.getLimit() > 0 && request.getLimit() < kvs.size()) {
            kvs.subList((int) request.getLimit() + 1, kvs.size()).clear();
        }
        kvs.sort(descending ? order.reversed() : order);
        int limit = request.getLimit() == 0 ? kvs.size() : (int) Math.min(kvs.size(), request.getLimit());
        response.setMore(limit < kvs.size());
        for (KeyValue kv : kvs.subList(0, limit)) {
            response.addKvs(request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv);
        }
        return response.build();
    }

    private static SortedMap<String, KeyValue> in(Snapshot snapshot, String key, String end) {
        if (end.isEmpty()) {
            return snapshot.subMap(key, key + "\0");
        }
        return end.equals("\0")
                ? snapshot.tailMap(key)
                : key.compareTo(end) >= 0 ? new TreeMap<>() : snapshot.subMap(key, end);
    }
}
