package dev.rollcall.agent.storeclient;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;

/** Creates the conditions and operations of transactions. */
public final class TxnParts {
    private TxnParts() {}

    /** @param revision 0 if the key must not exist */
    public static Compare modifiedAt(ByteString key, long revision) {
        return compare(key, Compare.CompareTarget.MOD).setModRevision(revision).build();
    }

    public static Compare unchangedSince(KeyRange keys, long revision) {
        return modifiedAt(keys.start(), revision + 1).toBuilder()
                .setRangeEnd(keys.end())
                .setResult(Compare.CompareResult.LESS)
                .build();
    }

    /** @param revision 0 if the key must not exist */
    public static Compare createdAt(ByteString key, long revision) {
        return compare(key, Compare.CompareTarget.CREATE)
                .setCreateRevision(revision)
                .build();
    }

    public static Compare hasValue(ByteString key, ByteString value) {
        return compare(key, Compare.CompareTarget.VALUE).setValue(value).build();
    }

    private static Compare.Builder compare(ByteString key, Compare.CompareTarget target) {
        return Compare.newBuilder().setKey(key).setTarget(target).setResult(Compare.CompareResult.EQUAL);
    }

    public static Compare hasLease(ByteString key, long lease) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.LEASE)
                .setLease(lease)
                .build();
    }

    public static RequestOp get(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    public static RequestOp put(ByteString key, ByteString value, long lease) {
        var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease);
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    public static RequestOp delete(ByteString key) {
        return delete(KeyRange.key(key));
    }

    public static RequestOp delete(KeyRange keys) {
        var delete = DeleteRangeRequest.newBuilder().setKey(keys.start()).setRangeEnd(keys.end());
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    /** Begins a transaction that runs an operation if a condition holds. */
    public static TxnRequest.Builder when(Compare condition, RequestOp operation) {
        return TxnRequest.newBuilder().addCompare(condition).addSuccess(operation);
    }
}
