package dev.rollcall.agent.storeclient;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A watch that does not reconnect. Revisions are delivered complete, in order and exactly once. Confined
 * to one event loop.
 */
public final class ClientWatchStream implements StreamSink {
    /** Limit of the events that are delivered together. One request can delete all keys of a store that is larger than this heap. */
    private static final long MAX_PENDING_BYTES = HeapShares.ofThisProcess().revisionEventBytes();

    /** The objects of a parsed event. */
    private static final int EVENT_BYTES = 160;

    private final WatchListener listener;
    private final List<Event> pending = new ArrayList<>();
    private final Promise<Void> created = Promise.promise();
    private long pendingBytes;
    private long nextRevision;
    private StreamCall stream = StreamCall.CLOSED;
    private boolean ended;

    /**
     * Creates a watch that is not open.
     *
     * @param fromRevision first revision; 0 for changes from now on
     */
    public ClientWatchStream(WatchListener listener, long fromRevision) {
        this.listener = listener;
        this.nextRevision = fromRevision;
    }

    /**
     * Opens the watch on its own stream.
     *
     * @param context should require a leader, so that a watch at a partitioned member fails instead of staying silent
     */
    public void begin(Backend backend, KeyRange range, CallContext context) {
        begin(() -> backend.open(EtcdMethod.WATCH, context, this), request(range));
    }

    static WatchCreateRequest.Builder request(KeyRange range) {
        return WatchCreateRequest.newBuilder().setKey(range.start()).setRangeEnd(range.end());
    }

    void begin(Supplier<StreamCall> call, WatchCreateRequest.Builder keys) {
        if (ended) {
            return;
        }
        StreamCall opened = call.get();
        if (ended) {
            return;
        }
        stream = opened;
        // Fragments, because a revision can exceed the maximum message size.
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(keys.setStartRevision(nextRevision)
                        .setProgressNotify(true)
                        .setFragment(true))
                .build();
        opened.message(request.toByteArray());
    }

    /** Completes when the server has accepted the watch. */
    Future<Void> created() {
        return created.future();
    }

    /** Cancels the watch; the listener is not called any more. */
    public void close() {
        ended = true;
        pending.clear();
        StreamCall open = stream;
        stream = StreamCall.CLOSED;
        open.cancel();
    }

    @Override
    public void send(byte[] message) {
        if (ended) {
            return;
        }
        try {
            receive(WatchResponse.parseFrom(message));
        } catch (InvalidProtocolBufferException e) {
            close();
            listener.closed(e);
        }
    }

    void receive(WatchResponse response) {
        if (response.getCanceled()) {
            close();
            if (response.getCompactRevision() > 0) {
                listener.compacted(response.getCompactRevision());
            } else {
                listener.closed(new EtcdException(GrpcStatus.UNKNOWN, response.getCancelReason()));
            }
            return;
        }
        long revision = response.getHeader().getRevision();
        if (response.getCreated()) {
            if (nextRevision == 0) {
                deliver(revision);
            }
            created.tryComplete();
            return;
        }
        for (Event event : response.getEventsList()) {
            if (event.getKv().getModRevision() >= nextRevision) {
                pending.add(event);
                pendingBytes += EVENT_BYTES + event.getSerializedSize();
            }
        }
        if (pendingBytes > MAX_PENDING_BYTES && pending.size() > 1) {
            long skipped = pending.get(pending.size() - 1).getKv().getModRevision();
            close();
            listener.compacted(skipped + 1);
            return;
        }
        if (response.getFragment()) {
            return;
        }
        if (!pending.isEmpty()) {
            // Responses with historical events have the store's current revision in their header, and more events may
            // follow before it.
            deliver(pending.get(pending.size() - 1).getKv().getModRevision());
        } else if (response.getEventsCount() == 0 && revision >= nextRevision) {
            deliver(revision);
        }
    }

    private void deliver(long revision) {
        nextRevision = revision + 1;
        List<Event> events = List.copyOf(pending);
        pending.clear();
        pendingBytes = 0;
        listener.events(revision, events);
    }

    @Override
    public void end(@Nullable EtcdException error) {
        if (!ended) {
            ended = true;
            stream = StreamCall.CLOSED;
            listener.closed(error == null ? new EtcdException(GrpcStatus.UNAVAILABLE, "watch stream closed") : error);
        }
    }
}
