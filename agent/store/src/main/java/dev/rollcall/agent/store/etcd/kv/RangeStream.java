package dev.rollcall.agent.store.etcd.kv;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RangeStreamResponse;
import dev.rollcall.storage.apply.RequestChecks;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.RangeResult;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import io.vertx.core.Future;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One RangeStream call: returns a range in parts, all at one revision, at the speed of the client. The merged parts
 * equal the response of Range. If the keys are not sorted by key, there is only one part. Follows etcd v3.7, {@code
 * v3rpc/key.go} and {@code v3_server.go}.
 */
public final class RangeStream extends ServedStream {
    /** Number of keys in the first part. Later parts are adjusted towards {@link #PART_BYTES}. */
    private static final int FIRST_KEYS = 10;

    /** Limit of keys in a part, so that parts can be read on the event loop. */
    private static final int KEYS_MAX = 900;

    private static final int PART_BYTES = 128 << 10;
    private static final ByteString NEXT_KEY_SUFFIX = ByteString.copyFrom(new byte[1]);

    private final Executor loop;
    private final SharedComponents shared;
    private final KvStore kv;
    private final CallContext context;
    private RangeRequest next = RangeRequest.getDefaultInstance();
    private long remaining;
    private long count;
    private long revision;
    private int keys = FIRST_KEYS;
    private boolean requested;

    public RangeStream(SharedComponents shared, CallContext context, StreamSink sink) {
        super(sink);
        this.loop = shared.runtime().loop();
        this.shared = shared;
        this.kv = shared.store().kv();
        this.context = context;
    }

    @Override
    protected void receive(byte[] message) {
        if (requested) {
            return;
        }
        requested = true;
        next = Requests.parse(RangeRequest.parser(), message);
        RequestChecks.rangeStream(next);
        remaining = next.getLimit() > 0 ? next.getLimit() : Long.MAX_VALUE;
        if (next.getSerializable()) {
            readFirst();
        } else {
            then(shared.awaitReadIndex(context), now -> readFirst());
        }
    }

    private void readFirst() {
        // A sort target without an order means ascending. etcd sorts each part separately, which repeats and omits
        // keys.
        if (next.getCountOnly() || next.getSortTarget() != SortTarget.KEY) {
            then(readWhole(next), found -> {
                revision = found.revision();
                finish(found.body(), found.body().getCount());
            });
        } else {
            readNext();
        }
    }

    private void readNext() {
        if (ended()) {
            return;
        }
        if (!sink.writable()) {
            sink.onWritable(this::readNext);
            return;
        }
        RangeRequest part = next.toBuilder().setLimit(Math.min(keys, remaining)).build();
        then(run(() -> kv.rangePageIfLight(part), growth -> kv.rangePage(part, growth)), this::partRead);
    }

    private Future<RangeResult> readWhole(RangeRequest request) {
        return run(() -> kv.rangeIfLight(request), growth -> kv.range(request, growth));
    }

    private Future<RangeResult> run(
            Supplier<@Nullable RangeResult> lightRead, Function<ResponseSizeCheck, RangeResult> heavyRead) {
        try {
            return shared.access().read(context, user -> user.check(next), () -> {
                RangeResult found = lightRead.get();
                return found != null
                        ? Future.succeededFuture(found)
                        : shared.workers().run(heavyRead);
            });
        } catch (EtcdException e) {
            return Future.failedFuture(e);
        }
    }

    /** Continues with the result, unless the stream has ended. A failure ends the stream. */
    private <T> void then(Future<T> result, Consumer<T> step) {
        result.onComplete(done -> {
            if (ended()) {
                return;
            }
            if (done.succeeded()) {
                step.accept(done.result());
            } else {
                end(shared.responses().errorOf(EtcdMethod.RANGE_STREAM, context, done.cause()));
            }
        });
    }

    private void partRead(RangeResult result) {
        RangeResponse.Builder part = result.body();
        int found = part.getKvsCount();
        if (revision == 0) {
            revision = result.revision();
            if (next.getRevision() <= 0) {
                next = next.toBuilder().setRevision(revision).build();
            }
        }
        count += found;
        remaining -= found;
        if (!part.getMore()) {
            finish(part, count);
            return;
        }
        ByteString after = part.getKvs(found - 1).getKey().concat(NEXT_KEY_SUFFIX);
        next = next.toBuilder().setKey(after).build();
        if (remaining == 0) {
            RangeRequest rest = next.toBuilder().clearLimit().setCountOnly(true).build();
            then(readWhole(rest), left -> finish(part, count + left.body().getCount()));
            return;
        }
        int bytes = send(part.clearMore().clearCount());
        if (bytes < PART_BYTES / 2) {
            keys = Math.min(KEYS_MAX, keys * 2);
        } else if (bytes > PART_BYTES * 2) {
            keys = Math.max(1, keys / 2);
        }
        loop.execute(() -> readNext());
    }

    /** Sends the last part, which is the only one with a header and a count. */
    private void finish(RangeResponse.Builder last, long totalCount) {
        send(last.setHeader(shared.headers().at(revision)).setCount(totalCount));
        end(null);
    }

    private int send(RangeResponse.Builder part) {
        byte[] bytes =
                RangeStreamResponse.newBuilder().setRangeResponse(part).build().toByteArray();
        sink.send(bytes);
        return bytes.length;
    }
}
