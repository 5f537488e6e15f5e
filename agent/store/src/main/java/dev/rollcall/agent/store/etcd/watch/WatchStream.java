package dev.rollcall.agent.store.etcd.watch;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One Watch call and its watchers. Follows etcd v3.6, {@code v3rpc/watch.go}.
 *
 * <p>Responses to the client's own requests are sent even if the client reads slowly, up to a limit. Events are sent
 * only while it reads.
 */
public sealed class WatchStream extends ServedStream permits FollowStream {
    private static final long EXPIRY_CHECK_MS = 2_000;

    /** Watch id in responses that belong to no single watcher: a failed creation, or the progress of all watchers. */
    private static final long NO_WATCHER = -1;

    /**
     * Size limit of a response with several revisions. Larger responses would only use memory while the client is slow.
     */
    private static final int PAGE_BYTES = 64 << 10;

    private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
    private static final String TOO_MANY_WATCHERS = "etcdserver: too many watchers on the WatchStream";

    private static final String TOO_LARGE =
            "rollcall: the previous values of one revision exceed the limit of a response: "
                    + "watch without prev_kv, or watch fewer keys";

    /** Limit of the wait for a ReadIndex round before a watcher with a start revision in the past begins. */
    private static final long READ_INDEX_TIMEOUT_MS = 100;

    /** The smallest key, used if the request has none. */
    private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);

    private static final KeyInterval NO_KEYS = new KeyInterval(new byte[0], new byte[0], false);

    private final MemberRuntime runtime;
    private final WatchHub hub;
    private final SharedComponents shared;
    private final EtcdLimits limits;
    private final OpenStreams openStreams;
    private final Access access;
    private final CallContext context;
    /** Auth store for which the access of all watchers was checked. */
    private AuthState checked;

    /** A hash map would keep its table after the watchers have released their memory. */
    private final Map<Long, Watcher> watchers = new TreeMap<>();

    private long nextId;
    private int unreadResponses;
    private @Nullable Long progressTimer;
    private @Nullable Long expiryTimer;

    public WatchStream(WatchHub hub, SharedComponents shared, CallContext context, StreamSink sink) {
        super(sink);
        this.access = shared.access();
        this.context = context;
        this.checked = access.state();
        this.runtime = shared.runtime();
        this.hub = hub;
        this.shared = shared;
        this.limits = shared.limits();
        this.openStreams = shared.openStreams();
        openStreams.watchStreams.increment();
        hub.opened(this);
    }

    @Override
    protected void receive(byte[] message) {
        receive(Requests.parse(WatchRequest.parser(), message), 0);
    }

    /** @param lease whose keys a new watcher gets instead of its range; 0 for none */
    final void receive(WatchRequest request, long lease) {
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest(), lease);
            case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
            case PROGRESS_REQUEST -> sendProgress();
            default -> {
                // Unknown request of a newer protocol version. Ignored, as in etcd.
            }
        }
    }

    private void create(WatchCreateRequest request, long lease) {
        ByteString key = request.getKey().isEmpty() ? FIRST_KEY : request.getKey();
        KeyInterval range = lease == 0 ? KeyInterval.of(key, request.getRangeEnd()) : NO_KEYS;
        long published = hub.activate();
        Principal user = Principal.ANONYMOUS;
        String rejectReason = rejectReason(request, range, lease);
        if (rejectReason == null) {
            try {
                user = access.principal(context);
                checkWatch(access.state(), user, range, lease);
                user = user.withoutRevision(); // a watch outlives changes of other users
            } catch (EtcdException e) {
                rejectReason = text(e);
            }
        }
        if (rejectReason != null) {
            reject(published, rejectReason);
            return;
        }

        long start = request.getStartRevision();
        Watcher watcher = new Watcher(this, chooseId(request), range, lease, request, user);
        watcher.next = start == 0 ? published + 1 : start;
        watcher.progressFloor = start == 0 ? published : start;
        if (!openStreams.reserveLasting(watcher.bytes())) {
            reject(published, EtcdError.TOO_MANY_REQUESTS.text());
            return;
        }
        watchers.put(watcher.id, watcher);
        openStreams.watchers.increment();
        sendControl(response(published, watcher.id).setCreated(true));
        if (ended()) {
            return;
        }
        if (watcher.next > published || this instanceof FollowStream) {
            hub.add(watcher);
        } else {
            // Another member may have told the client that this revision is compacted. Apply that compaction first,
            // unless the client is an agent, which can use the events as well.
            shared.member().readIndex().await(READ_INDEX_TIMEOUT_MS).onComplete(current -> addIfOpen(watcher));
        }
        if (watcher.notifyProgress && progressTimer == null) {
            long intervalMs = limits.watch().progressIntervalMs();
            long jitterMs = runtime.random().nextLong(intervalMs / 10 + 1);
            progressTimer = runtime.setPeriodic(intervalMs + jitterMs, timer -> notifyIdleWatchers());
        }
        long expiresMs = access.expiresMs(context);
        if (expiresMs != 0 && expiryTimer == null) {
            // Periodic, because the clock can be set.
            expiryTimer = runtime.setPeriodic(EXPIRY_CHECK_MS, timer -> {
                if (System.currentTimeMillis() >= expiresMs) {
                    cancelDenied();
                }
            });
        }
    }

    private void reject(long revision, String reason) {
        sendControl(response(revision, NO_WATCHER)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason));
    }

    /** The text of an error of the auth store in the reason of a cancellation, as Go prints it. */
    private static String text(EtcdException error) {
        return "rpc error: code = " + GrpcStatus.name(error.code()) + " desc = " + error.text();
    }

    /** Cancels the watchers whose user may no longer read their keys. Cheap if the auth store has not changed. */
    void checkAccess() {
        AuthState now = access.state();
        if (now != checked) {
            checked = now;
            cancelDenied();
        }
    }

    private void cancelDenied() {
        for (Watcher watcher : List.copyOf(watchers.values())) {
            try {
                access.recheckToken(context);
                checkWatch(checked, watcher.user, watcher.range, watcher.lease);
            } catch (EtcdException e) {
                if (!watchers.containsKey(watcher.id)) {
                    return; // the last response has ended the stream
                }
                sendControl(remove(watcher).setCancelReason(text(e)));
            }
        }
    }

    /** The keys of a lease are checked with each event. */
    private static void checkWatch(AuthState state, Principal user, KeyInterval range, long lease) {
        if (lease != 0) {
            state.checkUser(user);
        } else {
            state.checkRead(user, range);
        }
    }

    /** Any thread. */
    boolean mayRead(Principal user, byte[] key) {
        try {
            access.state().checkRead(user, KeyInterval.of(ByteString.copyFrom(key), ByteString.EMPTY));
            return true;
        } catch (EtcdException denied) {
            return false;
        }
    }

    private void addIfOpen(Watcher watcher) {
        if (watchers.get(watcher.id) == watcher) {
            hub.add(watcher);
        }
    }

    private @Nullable String rejectReason(WatchCreateRequest request, KeyInterval range, long lease) {
        if (request.getStartRevision() < 0) {
            return EtcdError.COMPACTED.text();
        }
        if (range.isEmpty() && lease == 0) {
            return EMPTY_RANGE;
        }
        if (request.getWatchId() != 0 && watchers.containsKey(request.getWatchId())) {
            return DUPLICATE_ID;
        }
        return watchers.size() >= limits.watch().watchersPerStream() ? TOO_MANY_WATCHERS : null;
    }

    private long chooseId(WatchCreateRequest request) {
        if (request.getWatchId() != 0) {
            return request.getWatchId();
        }
        while (watchers.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    private void cancel(long id) {
        Watcher watcher = watchers.get(id);
        if (watcher != null) {
            sendControl(remove(watcher));
        }
    }

    /** Removes a watcher from this stream and from the hub, and returns the response that says so. */
    private WatchResponse.Builder remove(Watcher watcher) {
        if (watchers.remove(watcher.id) != null) {
            unregister(watcher);
        }
        hub.remove(watcher);
        return response(hub.published(), watcher.id).setCanceled(true);
    }

    private void unregister(Watcher watcher) {
        openStreams.watchers.decrement();
        openStreams.release(watcher.bytes());
    }

    /** Cancels a watcher whose next revision is compacted. */
    void cancelCompacted(Watcher watcher, long compactRevision) {
        sendControl(remove(watcher).setHeader(shared.headers().at(0)).setCompactRevision(compactRevision));
    }

    /** Cancels a watcher whose next revision, with its previous values, exceeds the limit of a response. */
    void cancelTooLarge(Watcher watcher) {
        shared.responses().report(context, "a watch", TOO_LARGE);
        sendControl(remove(watcher).setCancelReason(TOO_LARGE));
    }

    private void sendProgress() {
        if (watchers.isEmpty()) {
            return;
        }
        hub.drain();
        long revision = hub.syncedRevision();
        // No response unless all watchers are synced, as in etcd. The client asks again.
        if (watchers.values().stream().allMatch(watcher -> hasReached(watcher, revision))) {
            sendControl(response(revision, NO_WATCHER));
        }
    }

    private static boolean hasReached(Watcher watcher, long revision) {
        return watcher.state == Watcher.State.SYNCED && revision >= watcher.progressFloor;
    }

    private void notifyIdleWatchers() {
        hub.drain();
        long revision = hub.syncedRevision();
        for (Watcher watcher : List.copyOf(watchers.values())) {
            if (watcher.notifyProgress && watcher.idle && hasReached(watcher, revision) && writable()) {
                sendControl(response(revision, watcher.id));
            }
            watcher.idle = true;
        }
    }

    /**
     * Sends events until the client stops reading.
     *
     * @param events in order, with all events of each revision
     * @param through last revision; later events of the watcher are not in {@code events}
     * @return the watcher's next revision; {@code through + 1} if all events were sent
     */
    long send(Watcher watcher, List<WatchedEvent> events, long through) {
        checkAccess();
        if (watchers.get(watcher.id) != watcher) {
            return through + 1;
        }
        int count = WatchResponseSplitter.countWithin(events, limits.readResponseBytes());
        if (count == events.size()) {
            return sendPages(watcher, events, through);
        }
        long tooLarge = events.get(count).revision();
        long next = sendPages(watcher, events.subList(0, count), tooLarge - 1);
        if (next == tooLarge && !ended()) {
            cancelBefore(watcher, tooLarge);
        }
        return next;
    }

    /**
     * Cancels a watcher whose next revision is too large. Nothing may come between its fragments, so all would be in memory at once.
     * It counts as compacted, because clients then list again; after other errors they ask for the same revision.
     */
    private void cancelBefore(Watcher watcher, long revision) {
        String reason = "rollcall: the events of revision " + revision + " exceed " + limits.readResponseBytes()
                + " bytes (heap / 8): list the keys again; delete fewer at once, or give the member more memory";
        shared.responses().report(context, "a watch", reason);
        sendControl(remove(watcher).setCompactRevision(revision + 1).setCancelReason(reason));
    }

    private long sendPages(Watcher watcher, List<WatchedEvent> events, long through) {
        WatchResponseSplitter pages = pages(watcher, events);
        while (pages.hasNext()) {
            if (!pages.withinRevision() && !writable()) {
                return pages.nextRevision();
            }
            WatchResponseSplitter.Page page = pages.next();
            long last = pages.hasNext() ? page.lastRevision() : through;
            sink.send(encodePage(watcher, page, headerRevision(watcher, last)));
            openStreams.events.add(page.events().size());
            watcher.idle = false;
        }
        return through + 1;
    }

    /** Encodes the events of one revision; empty if they are too large. Any thread. */
    List<byte[]> encode(Watcher watcher, List<WatchedEvent> events) {
        List<byte[]> encoded = new ArrayList<>();
        if (WatchResponseSplitter.countWithin(events, limits.readResponseBytes()) > 0) {
            WatchResponseSplitter pages = pages(watcher, events);
            while (pages.hasNext()) {
                encoded.add(encodePage(watcher, pages.next(), hub.published()));
            }
        }
        return encoded;
    }

    /** Sends the result of {@link #encode} if the client reads, and returns the watcher's next revision. */
    long sendEncoded(Watcher watcher, List<WatchedEvent> events, List<byte[]> encoded) {
        checkAccess();
        long revision = events.get(0).revision();
        if (watchers.get(watcher.id) != watcher || !writable()) {
            return revision;
        }
        if (encoded.isEmpty()) {
            cancelBefore(watcher, revision);
            return revision;
        }
        encoded.forEach(sink::send);
        openStreams.events.add(events.size());
        watcher.idle = false;
        return revision + 1;
    }

    private WatchResponseSplitter pages(Watcher watcher, List<WatchedEvent> events) {
        int responseBytes = limits.watch().responseBytes();
        return new WatchResponseSplitter(events, watcher, Math.min(PAGE_BYTES, responseBytes), responseBytes);
    }

    private byte[] encodePage(Watcher watcher, WatchResponseSplitter.Page page, long headerRevision) {
        return page.encode(response(headerRevision, watcher.id)
                .setFragment(page.fragment())
                .build());
    }

    /** Past events have the store's revision in the header and new events their own, as in etcd. */
    private long headerRevision(Watcher watcher, long ofEvents) {
        return watcher.state == Watcher.State.SYNCED ? ofEvents : hub.published();
    }

    final Stream<Watcher> watchers() {
        return watchers.values().stream();
    }

    /** Whether the client is ready for events. */
    boolean writable() {
        return !ended() && sink.writable();
    }

    /** Notifies the hub when the client reads again. */
    void awaitWritable() {
        whenWritable(hub::clientWritable);
    }

    private WatchResponse.Builder response(long revision, long id) {
        var header = shared.headers().at(revision);
        return WatchResponse.newBuilder().setHeader(header).setWatchId(id);
    }

    private void sendControl(WatchResponse.Builder response) {
        if (ended()) {
            return;
        }
        unreadResponses = sink.writable() ? 0 : unreadResponses + 1;
        if (unreadResponses > limits.pendingResponses()) {
            end(EtcdError.TOO_MANY_REQUESTS.exception());
            return;
        }
        sink.send(response.build().toByteArray());
    }

    @Override
    protected void release() {
        hub.closed(this);

        watchers.values().forEach(hub::remove);
        watchers.values().forEach(this::unregister);
        openStreams.watchStreams.decrement();
        watchers.clear();

        if (expiryTimer != null) {
            runtime.cancelTimer(expiryTimer);
        }
        if (progressTimer != null) {
            runtime.cancelTimer(progressTimer);
        }
    }
}
