package dev.rollcall.agent.transport.server;

import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.TimeUnit;

/**
 * A request message that is larger than the flow-control window of its stream. The client gets no more window until the {@link
 * LargeRequestQueue} has memory for the whole message. A unary call keeps that memory until it responds. Confined to the event loop of
 * the connection.
 */
final class LargeRequest {
    private static final long CHECK_INTERVAL_MS = 1_000;
    /** What a connection must send of all its large requests between two checks, while other connections wait. */
    private static final int MIN_PROGRESS_BYTES = 256 << 10;
    /** Limits the time in the queue, and the time for which a complete request keeps its memory. */
    private static final int MAX_CHECKS = 10;

    private enum State {
        /** The client has not used its window yet. It holds no reservation, so it delays no other client. */
        ANNOUNCED,
        WAITING,
        RECEIVING,
        EXECUTING,
        RELEASED
    }

    private final GrpcConnection connection;
    private final ServerCall call;
    private final Http2Stream stream;
    private final MessageDeframer reader;
    private final Http2LocalFlowController flow;
    private final LargeRequestQueue queue;
    private final LargeRequestQueue.Reservation reservation;
    private State state = State.ANNOUNCED;
    private int withheldBytes;
    private long checkedBytes;
    private int checks;
    private long timer = -1;

    /** @param reader has read the length of the message */
    LargeRequest(GrpcConnection connection, ServerCall call, Http2Stream stream, MessageDeframer reader) {
        this.connection = connection;
        this.call = call;
        this.stream = stream;
        this.reader = reader;
        this.flow = connection.decoder().flowController();
        this.queue = connection.limiter().largeRequests();
        // The two windows differ until the client has acknowledged the settings.
        int windowBytes = Math.max(reader.windowBytes(), flow.initialWindowSize());
        this.reservation = new LargeRequestQueue.Reservation(connection, reader.length(), windowBytes);
    }

    /** Whether the queue counts the memory of this request. Until then it counts for the connection. */
    boolean isReserved() {
        return state != State.ANNOUNCED;
    }

    boolean isGranted() {
        return state == State.RECEIVING;
    }

    boolean isWaiting() {
        return state == State.WAITING;
    }

    /**
     * Handles received bytes of the message.
     *
     * @return how many of them the client may send again
     */
    int received(int bytes) {
        if (state == State.ANNOUNCED || state == State.WAITING) {
            withheldBytes += bytes;
            if (state == State.ANNOUNCED && flow.windowSize(stream) < flow.initialWindowSize() / 2) {
                reserve();
            }
            return 0;
        }
        connection.countLargeRequestBytes(bytes);
        return bytes;
    }

    private void reserve() {
        switch (queue.reserve(reservation, () -> connection.runOnContext(this::granted))) {
            case GRANTED -> receive();
            case WAITING -> enter(State.WAITING);
            case REFUSED -> call.refuse();
        }
    }

    private void granted() {
        if (state == State.WAITING) {
            receive();
        }
    }

    /** Sends one window update for the rest of the message. The next message of the stream has the usual window. */
    private void receive() {
        enter(State.RECEIVING);
        reader.allocate();
        checkedBytes = connection.largeRequestBytes();
        returnWindow(reader.length() - reader.receivedBytes());
    }

    /** The request of a unary call is complete. */
    void execute() {
        if (state == State.RECEIVING) {
            enter(State.EXECUTING);
        }
    }

    /** Releases the memory and the withheld window. */
    void release() {
        state = State.RELEASED;
        connection.vertx().cancelTimer(timer);
        queue.release(reservation);
        returnWindow(0);
    }

    private void returnWindow(int extraBytes) {
        int bytes = withheldBytes;
        withheldBytes = 0;
        if (!stream.state().remoteSideOpen()) {
            return; // Netty's codec returns the bytes to the connection when the stream is closed
        }
        try {
            flow.consumeBytes(stream, bytes);
            flow.incrementWindowSize(stream, extraBytes);
            flow.incrementWindowSize(stream, -extraBytes);
        } catch (Http2Exception e) {
            connection.fail(e);
        }
    }

    private void enter(State next) {
        state = next;
        checks = 0;
        connection.vertx().cancelTimer(timer);
        checkLater();
    }

    private void checkLater() {
        long setNanos = System.nanoTime();
        timer = connection
                .vertx()
                .setTimer(CHECK_INTERVAL_MS, id -> check(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - setNanos)));
    }

    private void check(long elapsedMs) {
        if (state == State.RECEIVING) {
            long progress = connection.largeRequestBytes() - checkedBytes;
            checkedBytes += progress;
            // A late timer shows that this process was stalled, so the client's data may be unread.
            boolean late = elapsedMs > CHECK_INTERVAL_MS * 3 / 2;
            if (progress < MIN_PROGRESS_BYTES && !late && queue.delaysOthers(reservation)) {
                // Otherwise each of them could delay the other clients for as long again.
                connection.refuseWaitingRequests();
                call.refuse();
            }
        } else if (++checks == MAX_CHECKS) {
            if (state == State.WAITING) {
                call.refuse();
            } else {
                call.releaseLargeRequest();
            }
        }
        if (state != State.RELEASED) {
            checkLater();
        }
    }
}
