package dev.rollcall.agent.storeclient;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.agents.Whereabouts;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.WatchCancelRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One Follow call that carries many watches. It ends with its last watch, and all watches end with it. Confined to one event
 * loop.
 */
final class SharedWatchStream implements StreamSink {
    /** With a leader, because a partitioned member would stay silent. */
    private static final CallContext REQUIRE_LEADER = CallContext.internal(true, 0);

    private static final long NO_ID = -1;

    private final AgentCalls calls;
    private final Consumer<Whereabouts> onNotice;
    private final Set<Slot> slots = new LinkedHashSet<>();
    /** The server responds to requests in order, and a refusal has no watch id. */
    private final Deque<Slot> creating = new ArrayDeque<>();

    private final Map<Long, Slot> created = new HashMap<>();
    private @Nullable StreamCall stream;
    private boolean ended;

    SharedWatchStream(AgentCalls calls, Consumer<Whereabouts> onNotice) {
        this.onNotice = onNotice;
        this.calls = calls;
    }

    boolean isEnded() {
        return ended;
    }

    /**
     * Returns the call of a watch, which takes one message: the request that creates it.
     *
     * @param leaseId whose keys are watched; 0 for those of the request
     */
    StreamCall add(ClientWatchStream watch, long leaseId) {
        Slot slot = new Slot(watch, leaseId);
        slots.add(slot);
        if (stream == null) {
            stream = calls.follow(REQUIRE_LEADER, this);
        }
        return slot;
    }

    /** Closes all watches; their listeners are not called any more. */
    void close() {
        List.copyOf(slots).forEach(slot -> slot.watch.close());
    }

    /** Closes a watch. If it is open on this stream, the others end with an error after which they can be opened again. */
    void abort(ClientWatchStream watch) {
        boolean open = slots.stream().anyMatch(slot -> slot.watch == watch);
        watch.close();
        if (open) {
            abort();
        }
    }

    private void abort() {
        abort(new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: the watch stream was reset"));
    }

    private void abort(EtcdException error) {
        if (!ended && stream != null) {
            stream.cancel();
        }
        end(error);
    }

    @Override
    public void send(byte[] message) {
        if (ended) {
            return;
        }
        try {
            FollowResponse response = FollowResponse.parseFrom(message);
            if (response.hasWatch()) {
                receive(response.getWatch());
            } else if (response.hasAgent()) {
                onNotice.accept(response.getAgent());
            }
        } catch (InvalidProtocolBufferException e) {
            abort(new EtcdException(GrpcStatus.INTERNAL, "invalid watch response: " + e.getMessage()));
        }
    }

    private void receive(WatchResponse response) {
        Slot slot = response.getCreated() ? creating.poll() : created.get(response.getWatchId());
        if (slot == null) {
            return;
        }
        if (response.getCanceled()) {
            created.remove(slot.id);
            slot.id = NO_ID;
        } else if (response.getCreated()) {
            slot.id = response.getWatchId();
            created.put(slot.id, slot);
        }
        if (slots.contains(slot)) {
            slot.watch.receive(response);
        } else {
            slot.cancelAtServer();
        }
        if (AuthenticatedBackend.needsLogin(response.getCancelReason())) {
            // A stream keeps the token with which it was opened, so it would refuse every further watch.
            abort();
        }
    }

    @Override
    public void end(@Nullable EtcdException error) {
        ended = true;
        List<Slot> open = List.copyOf(slots);
        slots.clear();
        open.forEach(slot -> slot.watch.end(error));
    }

    private void write(WatchRequest request, long leaseId) {
        if (!ended && stream != null) {
            stream.message(FollowRequest.newBuilder()
                    .setWatch(request)
                    .setLease(leaseId)
                    .build()
                    .toByteArray());
        }
    }

    private final class Slot implements StreamCall {
        private final ClientWatchStream watch;
        private final long leaseId;
        private long id = NO_ID;

        private Slot(ClientWatchStream watch, long leaseId) {
            this.leaseId = leaseId;
            this.watch = watch;
        }

        @Override
        public void message(byte[] create) {
            creating.add(this);
            write(Requests.parse(WatchRequest.parser(), create), leaseId);
        }

        @Override
        public void halfClose() {}

        @Override
        public void cancel() {
            slots.remove(this);
            if (slots.isEmpty()) {
                abort();
            } else {
                cancelAtServer();
            }
        }

        private void cancelAtServer() {
            if (created.remove(id) != null) {
                var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
                write(WatchRequest.newBuilder().setCancelRequest(cancel).build(), 0);
            }
        }
    }
}
