package dev.rollcall.agent.http.consul.kv.query;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.base.GrpcStatus;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Future;
import java.util.List;

/**
 * Reads a key range in pages, all at the revision of the first one. The size of the values decides how many keys a page has,
 * because a response holds all of its values in memory.
 */
public final class RangePages {
    /** With the largest values, 2 MiB. */
    private static final int FIRST_PAGE_KEYS = 4;
    /** With the largest values, 16 MiB, if many small values precede them. */
    private static final int MAX_PAGE_KEYS = 32;

    private static final int MAX_PAGE_KEYS_WITHOUT_VALUES = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    private final EtcdClient client;
    private final boolean keysOnly;
    private final boolean stale;
    private KeyRange rest;
    private int pageKeys;
    private long revision;
    private boolean done;

    /**
     * Creates a reader at the beginning of the range.
     *
     * @param keysOnly whether to read the keys without their values
     * @param stale whether the data of any member will do
     */
    public RangePages(EtcdClient client, KeyRange range, boolean keysOnly, boolean stale) {
        this.client = client;
        this.rest = range;
        this.keysOnly = keysOnly;
        this.stale = stale;
        this.pageKeys = keysOnly ? MAX_PAGE_KEYS_WITHOUT_VALUES : FIRST_PAGE_KEYS;
    }

    /** Revision of the store that the pages show; 0 before the first one. */
    public long revision() {
        return revision;
    }

    /** Whether there is no further page. */
    public boolean isDone() {
        return done;
    }

    /** Continues with a later key than the next one. */
    public void skipTo(ByteString key) {
        rest = rest.from(key);
    }

    public Future<List<KeyValue>> next() {
        int limit = pageKeys;
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(rest.start())
                .setRangeEnd(rest.end())
                .setRevision(revision)
                .setLimit(limit)
                .setKeysOnly(keysOnly)
                .setSerializable(stale)
                .build();
        return client.call(EtcdMethod.RANGE, request, RangeResponse.parser()).transform((page, cause) -> {
            if (cause == null) {
                return Future.succeededFuture(received(page));
            }
            if (cause instanceof EtcdException error && error.code() == GrpcStatus.RESOURCE_EXHAUSTED && limit > 1) {
                pageKeys = Math.max(1, limit / 8);
                return next();
            }
            return Future.failedFuture(cause);
        });
    }

    private List<KeyValue> received(RangeResponse page) {
        List<KeyValue> pairs = page.getKvsList();
        if (revision == 0) {
            revision = page.getHeader().getRevision();
        }
        done = !page.getMore() || pairs.isEmpty();
        if (!done) {
            rest = rest.from(KeyRange.after(pairs.get(pairs.size() - 1).getKey()));
        }
        if (!keysOnly && !pairs.isEmpty()) {
            int average = Math.max(1, page.getSerializedSize() / pairs.size());
            pageKeys = Math.max(1, Math.min(Math.min(MAX_PAGE_KEYS, pageKeys * 4), PAGE_BYTES / average));
        }
        return pairs;
    }
}
