package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.mvcc.KeyInterval;
import dev.rollcall.storage.mvcc.KvWriter;
import dev.rollcall.storage.mvcc.Reject;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Applies puts and deletes, alone or inside a transaction. A check that changes nothing comes first; the change itself
 * cannot fail. Owned by the apply thread. Source: etcd v3.6, {@code server/etcdserver/txn}.
 */
record KvCommands(KvWriter writer, LeaseTable leases, int maxChanges) {
    void check(PutRequest request) {
        checkLease(request);
        checkPrevious(request);
    }

    /** As {@link #check}, inside a transaction, where etcd checks the key before the lease. */
    void checkInTxn(PutRequest request) {
        checkPrevious(request);
        checkLease(request);
    }

    private void checkLease(PutRequest request) {
        Reject.when(request.getLease() != 0 && !leases.contains(request.getLease()), EtcdError.LEASE_NOT_FOUND);
    }

    private void checkPrevious(PutRequest request) {
        boolean needsPrevious = request.getIgnoreValue() || request.getIgnoreLease();
        Reject.when(needsPrevious && !writer.contains(request.getKey().toByteArray()), EtcdError.KEY_NOT_FOUND);
    }

    PutResponse.Builder put(PutRequest request, ResponseReservation budget) {
        budget.change(writer, request.getPrevKv(), request.getKey(), ByteString.EMPTY);
        byte[] key = request.getKey().toByteArray();
        ByteString value = request.getValue();
        long lease = request.getLease();
        PutResponse.Builder response = PutResponse.newBuilder();
        if (request.getPrevKv() || request.getIgnoreValue() || request.getIgnoreLease()) {
            KeyValue previous = writer.get(key);
            if (previous != null) {
                value = request.getIgnoreValue() ? previous.getValue() : value;
                lease = request.getIgnoreLease() ? previous.getLease() : lease;
                if (request.getPrevKv() && budget.reserve(previous)) {
                    response.setPrevKv(previous);
                }
            } else if (request.getIgnoreValue() || request.getIgnoreLease()) {
                throw new IllegalStateException("the key of a put is missing although it was checked");
            }
        }
        writer.put(key, value.toByteArray(), lease);
        return response;
    }

    /** Number of keys the request would delete. Counting stops above the limit of one revision. */
    int count(DeleteRangeRequest request) {
        return writer.keys(range(request), maxChanges + 1).size();
    }

    /** Rejects more changes than fit in one revision. */
    void checkCount(long count) {
        Reject.when(count > maxChanges, EtcdError.REQUEST_TOO_LARGE);
    }

    DeleteRangeResponse.Builder delete(DeleteRangeRequest request, ResponseReservation budget) {
        writer.operations().delete();
        budget.change(writer, request.getPrevKv(), request.getKey(), request.getRangeEnd());
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        List<byte[]> keys = writer.keys(range(request), maxChanges);
        for (byte[] key : keys) {
            KeyValue previous = request.getPrevKv() && !budget.exhausted() ? writer.get(key) : null;
            if (previous != null && budget.reserve(previous)) {
                response.addPrevKvs(previous);
            }
            writer.delete(key);
        }
        return response.setDeleted(keys.size());
    }

    /** Deletes the keys with these prefixes, as far as they fit in one revision. A prefix ends with an ASCII character. */
    void deleteAll(List<String> prefixes) {
        int room = maxChanges;
        for (String prefix : prefixes) {
            byte[] end = prefix.getBytes(StandardCharsets.UTF_8);
            end[end.length - 1]++;
            List<byte[]> keys = room == 0
                    ? List.of()
                    : writer.keys(KeyInterval.of(ByteString.copyFromUtf8(prefix), ByteString.copyFrom(end)), room);
            keys.forEach(writer::delete);
            room -= keys.size();
        }
    }

    static KeyInterval range(DeleteRangeRequest request) {
        return KeyInterval.of(request.getKey(), request.getRangeEnd());
    }
}
