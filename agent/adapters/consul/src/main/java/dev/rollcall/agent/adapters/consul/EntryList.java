package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangePages;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The entries of all keys with a prefix, as in Consul's responses. */
public final class EntryList {
    private EntryList() {}

    public static ListSource of(EtcdClient client, ByteString prefix, boolean stale) {
        RangePages pages = new RangePages(client, KeyRange.prefix(StoreKeys.value(prefix)), false, stale);
        return new ListSource(
                pages,
                page -> withDetails(client, page, pages.revision(), stale).map(List::copyOf));
    }

    /** Adds the flags and locks to a page of values, read at its revision. */
    public static Future<List<JsonObject>> withDetails(
            EtcdClient client, List<KeyValue> page, long revision, boolean stale) {
        if (page.isEmpty()) {
            return Future.succeededFuture(List.of());
        }
        ByteString first = StoreKeys.strip(StoreKeys.VALUES, page.get(0).getKey());
        ByteString last =
                StoreKeys.strip(StoreKeys.VALUES, page.get(page.size() - 1).getKey());
        TxnRequest request = TxnRequest.newBuilder()
                .addSuccess(range(StoreKeys.info(first), StoreKeys.info(last), revision, stale))
                .addSuccess(range(StoreKeys.lock(first), StoreKeys.lock(last), revision, stale))
                .build();
        return client.txn(request).map(details -> {
            Map<ByteString, KeyValue> infos = byKey(details, 0, StoreKeys.INFO);
            Map<ByteString, KeyValue> locks = byKey(details, 1, StoreKeys.LOCKS);
            List<JsonObject> entries = new ArrayList<>(page.size());
            for (KeyValue value : page) {
                ByteString key = StoreKeys.strip(StoreKeys.VALUES, value.getKey());
                entries.add(entry(value, infos.get(key), locks.get(key)));
            }
            return entries;
        });
    }

    private static RequestOp range(ByteString first, ByteString last, long revision, boolean stale) {
        KeyRange range = new KeyRange(first, KeyRange.after(last));
        return TxnParts.get(range.request().setRevision(revision).setSerializable(stale));
    }

    private static Map<ByteString, KeyValue> byKey(TxnResponse response, int index, ByteString prefix) {
        return response.getResponses(index).getResponseRange().getKvsList().stream()
                .collect(Collectors.toMap(pair -> StoreKeys.strip(prefix, pair.getKey()), pair -> pair));
    }

    /** Returns one entry. Bytes of the key that are not UTF-8 are replaced, as in Consul. */
    public static JsonObject entry(KeyValue value, @Nullable KeyValue info, @Nullable KeyValue lock) {
        KeyInfo details = info == null ? KeyInfo.NONE : KeyInfo.decode(info.getValue());
        byte[] bytes = value.getValue().toByteArray();
        JsonObject entry = new JsonObject()
                .put("LockIndex", details.lockIndex())
                .put("Key", StoreKeys.strip(StoreKeys.VALUES, value.getKey()).toStringUtf8())
                .put("Flags", KeyInfo.unsigned(details.flags()))
                .put("Value", bytes.length == 0 ? null : Base64.getEncoder().encodeToString(bytes));
        if (lock != null) {
            entry.put("Session", lock.getValue().toStringUtf8());
        }
        return entry.put("CreateIndex", value.getCreateRevision()).put("ModifyIndex", value.getModRevision());
    }
}
