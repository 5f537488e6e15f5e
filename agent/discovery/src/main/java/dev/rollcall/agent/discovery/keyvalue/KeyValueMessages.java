package dev.rollcall.agent.discovery.keyvalue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.RangePage;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.util.List;

/** Converts between the types of the {@link KeyValue} port and etcd messages. */
final class KeyValueMessages {
    private KeyValueMessages() {}

    /**
     * Decodes a key without loss, because keys are compared and pages continue after them. If it is not UTF-8, each byte above 127 becomes
     * an unpaired surrogate, which no valid key decodes to.
     */
    static String keyText(ByteString key) {
        if (key.isValidUtf8()) {
            return key.toStringUtf8();
        }
        StringBuilder text = new StringBuilder(key.size());
        key.forEach(next -> text.append((char) (next >= 0 ? next : Character.MIN_LOW_SURROGATE + (next & 0xff))));
        return text.toString();
    }

    /** Reverses {@link #keyText}. */
    static ByteString keyBytes(String key) {
        byte[] bytes = new byte[key.length()];
        for (int i = 0; i < bytes.length; i++) {
            char next = key.charAt(i);
            if (next >= 0x80 && (next & 0xff80) != Character.MIN_LOW_SURROGATE + 0x80) {
                return ByteString.copyFromUtf8(key);
            }
            bytes[i] = (byte) next;
        }
        return ByteString.copyFrom(bytes);
    }

    static KeyValue.Pair pair(dev.rollcall.storage.api.KeyValue kv) {
        String key = keyText(kv.getKey());
        String value = kv.getValue().toStringUtf8();
        return new KeyValue.Pair(key, value, kv.getCreateRevision(), kv.getModRevision(), kv.getLease());
    }

    static List<KeyValue.Pair> pairs(List<dev.rollcall.storage.api.KeyValue> kvs) {
        return kvs.stream().map(KeyValueMessages::pair).toList();
    }

    static KeyValue.Change change(Event event) {
        return new KeyValue.Change(pair(event.getKv()), event.getType() == Event.EventType.DELETE);
    }

    static TxnRequest txn(
            List<KeyValue.Compare> compares, List<? extends KeyValue.Op> success, List<? extends KeyValue.Op> failure) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (KeyValue.Compare compare : compares) {
            txn.addCompare(TxnParts.modifiedAt(keyBytes(compare.key()), compare.modRevision()));
        }
        success.forEach(op -> txn.addSuccess(op(op)));
        failure.forEach(op -> txn.addFailure(op(op)));
        return txn.build();
    }

    static KeyValue.TxnResult result(TxnResponse response) {
        List<KeyValue.Pair> found = response.getResponsesList().stream()
                .flatMap(op -> pairs(op.getResponseRange().getKvsList()).stream())
                .toList();
        return new KeyValue.TxnResult(
                response.getSucceeded(), response.getHeader().getRevision(), found);
    }

    static RangeRequest range(KeyValue.Range range) {
        return RangeRequest.newBuilder()
                .setKey(keyBytes(range.from()))
                .setRangeEnd(keyBytes(range.to()))
                .setLimit(range.limit())
                .setKeysOnly(range.keysOnly())
                .setRevision(range.revision())
                .setSerializable(range.serializable())
                .build();
    }

    static KeyValue.Page page(RangeResponse response) {
        return new KeyValue.Page(response.getHeader().getRevision(), pairs(response.getKvsList()), response.getMore());
    }

    static KeyValue.Sample sample(RangePage read) {
        KeyValue.Page page = page(read.keys());
        return new KeyValue.Sample(read.storeId(), page.revision(), read.keys().getCount(), page.pairs());
    }

    private static RequestOp op(KeyValue.Op op) {
        if (op instanceof KeyValue.Put put) {
            boolean sameLease = put.lease() == KeyValue.Put.SAME_LEASE;
            PutRequest.Builder request = PutRequest.newBuilder()
                    .setKey(keyBytes(put.key()))
                    .setValue(ByteString.copyFromUtf8(put.value()))
                    .setIgnoreLease(sameLease)
                    .setLease(sameLease ? 0 : put.lease());
            return RequestOp.newBuilder().setRequestPut(request).build();
        }
        return op instanceof KeyValue.Delete delete
                ? TxnParts.delete(keyBytes(delete.key()))
                : TxnParts.get(RangeRequest.newBuilder().setKey(keyBytes(((KeyValue.Get) op).key())));
    }
}
