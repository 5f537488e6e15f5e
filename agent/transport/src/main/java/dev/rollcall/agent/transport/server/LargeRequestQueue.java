package dev.rollcall.agent.transport.server;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the memory of the {@link LargeRequest}s of all clients. Requests that do not fit wait in the order of their arrival. A request
 * gets all its memory at once, so that it never waits while it holds a part. Thread-safe.
 */
final class LargeRequestQueue {
    /** The outcome of {@link #reserve}. */
    enum Admission {
        GRANTED,
        WAITING,
        REFUSED
    }

    /** The memory of one request. */
    static final class Reservation {
        private final Object connection;
        private final int bytes;
        private final int windowBytes;
        private boolean granted;

        /**
         * @param bytes size of the message
         * @param windowBytes what the client can send while the request waits
         */
        Reservation(Object connection, int bytes, int windowBytes) {
            this.connection = connection;
            this.bytes = bytes;
            this.windowBytes = windowBytes;
        }
    }

    private final long maxGrantedBytes;
    private final long maxWaitingBytes;
    private final Map<Reservation, Runnable> waiting = new LinkedHashMap<>();
    private long grantedBytes;
    private long waitingBytes;

    /**
     * @param maxGrantedBytes limit of the messages that are received and executed; a larger one is granted alone
     * @param maxWaitingBytes limit of the flow-control windows of waiting requests
     */
    LargeRequestQueue(long maxGrantedBytes, long maxWaitingBytes) {
        this.maxGrantedBytes = maxGrantedBytes;
        this.maxWaitingBytes = maxWaitingBytes;
    }

    /** @param onGranted runs on any thread when a request that had to wait gets its memory; must not block */
    synchronized Admission reserve(Reservation request, Runnable onGranted) {
        if (waiting.isEmpty() && tryGrant(request)) {
            return Admission.GRANTED;
        }
        if (waitingBytes + request.windowBytes > maxWaitingBytes) {
            return Admission.REFUSED;
        }
        waitingBytes += request.windowBytes;
        waiting.put(request, onGranted);
        return Admission.WAITING;
    }

    /** Releases the memory of a request, or removes it from the queue. */
    synchronized void release(Reservation request) {
        if (request.granted) {
            request.granted = false;
            grantedBytes -= request.bytes;
        } else if (waiting.remove(request) != null) {
            waitingBytes -= request.windowBytes;
        }
        Iterator<Map.Entry<Reservation, Runnable>> queue = waiting.entrySet().iterator();
        while (queue.hasNext()) {
            Map.Entry<Reservation, Runnable> next = queue.next();
            if (!tryGrant(next.getKey())) {
                return;
            }
            waitingBytes -= next.getKey().windowBytes;
            next.getValue().run();
            queue.remove();
        }
    }

    private boolean tryGrant(Reservation request) {
        if (grantedBytes > 0 && grantedBytes + request.bytes > maxGrantedBytes) {
            return false;
        }
        grantedBytes += request.bytes;
        request.granted = true;
        return true;
    }

    /** Whether a request of another connection is waiting. */
    synchronized boolean delaysOthers(Reservation request) {
        return waiting.keySet().stream().anyMatch(other -> !other.connection.equals(request.connection));
    }

    synchronized int waitingRequests() {
        return waiting.size();
    }

    /** Memory of granted and waiting requests. */
    synchronized long heldBytes() {
        return grantedBytes + waitingBytes;
    }
}
