package dev.rollcall.agent.client;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.base.store.PrivateField;
import dev.rollcall.agent.base.store.StoreIds;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.common.store.HistoryLostException;
import dev.rollcall.common.store.KeySource;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.WatchCreateRequest;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

/** A key range of an {@link EtcdClient} as the source of a mirror. */
public record EtcdSource(EtcdClient client, KeyRange range) implements KeySource<Event> {
    @Override
    public Future<Long> list(Consumer<List<Event>> pages) {
        Consumer<List<KeyValue>> asEvents = page -> pages.accept(page.stream()
                .map(pair -> Event.newBuilder().setKv(pair).build())
                .toList());
        return new RangeScan(client, true).all(range, false, asEvents);
    }

    @Override
    public Future<Sample> sample(Query query) {
        String key = query.key();
        KeyRange read = key == null
                ? range
                : KeyRange.key(key.isEmpty() ? range.start() : ByteString.copyFrom(key, StandardCharsets.ISO_8859_1));
        RangeRequest.Builder request = read.request()
                .setRevision(query.revision())
                .setMinModRevision(query.minModRevision())
                .setLimit(query.limit());
        return client.call(EtcdMethod.RANGE, StoreIds.ask(request).build(), RangeResponse.parser())
                .map(response -> new Sample(
                        StoreIds.of(response.getHeader()),
                        response.getHeader().getRevision(),
                        response.getCount(),
                        response.getKvsList().stream().map(EtcdSource::version).toList()))
                .recover(cause -> Future.failedFuture(classify(cause)));
    }

    private static Throwable classify(Throwable cause) {
        boolean unavailable = cause instanceof EtcdException error && error.code() == EtcdError.COMPACTED.code();
        return unavailable || RangeScan.isTooLarge(cause)
                ? new HistoryLostException(String.valueOf(cause.getMessage()))
                : cause;
    }

    @Override
    public Watch watch(long fromRevision, Handler<Event> handler) {
        return open(client, ClientWatchStream.request(range), fromRevision, handler);
    }

    /** See {@link PrivateField#WATCHED_LEASE}. */
    public static Watch watchLease(EtcdClient client, long leaseId, long fromRevision, Handler<Event> handler) {
        var keys = ClientWatchStream.request(PrivateField.WATCHED_LEASE, leaseId);
        return open(client, keys, fromRevision, handler);
    }

    private static Watch open(
            EtcdClient client, WatchCreateRequest.Builder keys, long fromRevision, Handler<Event> handler) {
        return client.watchOnce(
                keys.mergeUnknownFields(PrivateField.STORE_ID.with(1)), fromRevision, new WatchListener() {
                    @Override
                    public void events(long revision, List<Event> events) {
                        handler.changes(revision, events);
                    }

                    @Override
                    public void compacted(long compactRevision) {
                        handler.closed(new HistoryLostException(EtcdError.COMPACTED.text(), compactRevision));
                    }

                    @Override
                    public void closed(Throwable cause) {
                        handler.closed(classify(cause));
                    }
                });
    }

    @Override
    public Version version(Event change) {
        return version(change.getKv());
    }

    /** The key has one character for each byte, because it need not be text. */
    private static Version version(KeyValue pair) {
        return new Version(
                pair.getKey().toString(StandardCharsets.ISO_8859_1),
                pair.getCreateRevision(),
                pair.getModRevision(),
                pair.getLease(),
                pair.getValue().hashCode(),
                pair.getValue().size());
    }
}
