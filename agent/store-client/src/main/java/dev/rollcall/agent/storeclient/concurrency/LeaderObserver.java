package dev.rollcall.agent.storeclient.concurrency;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaderRequest;
import dev.rollcall.storage.api.LeaderResponse;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An Observe call: sends the current leader of an election and every later one, with each new value. A client that reads slowly
 * gets only the latest.
 */
final class LeaderObserver implements StreamCall {
    private final CallerStore store;
    private final StreamSink sink;
    private ByteString name = ByteString.EMPTY;
    private ResponseHeader header = ResponseHeader.getDefaultInstance();
    /** Waits until the client reads. */
    private @Nullable LeaderResponse unsent;

    private KeyValue last = KeyValue.getDefaultInstance();
    private boolean begun;
    private boolean ended;

    LeaderObserver(CallerStore store, StreamSink sink) {
        this.store = store;
        this.sink = sink;
    }

    @Override
    public void message(byte[] message) {
        if (!begun) {
            begun = true;
            name = Requests.parse(LeaderRequest.parser(), message).getName();
            findLeader();
        }
    }

    @Override
    public void halfClose() {
        // The client still receives leaders.
    }

    private void findLeader() {
        store.range(CallerStore.byCreation(name, SortOrder.ASCEND)).onComplete(this::found, cause -> {
            if (header.getRevision() == 0) {
                fail(cause);
            } else {
                store.retry(cause, this::findLeader, this::fail);
            }
        });
    }

    private void found(RangeResponse response) {
        if (ended) {
            return;
        }
        header = response.getHeader();
        if (response.getKvsCount() > 0) {
            follow(response.getKvs(0), header.getRevision());
        } else {
            watch(KeyRange.prefix(CallerStore.prefix(name)), header.getRevision(), this::candidatesChanged);
        }
    }

    /** The first candidate after a time without any is the leader. */
    private void candidatesChanged(List<Event> events) {
        for (Event event : events) {
            if (event.getType() == Event.EventType.PUT) {
                follow(event.getKv(), event.getKv().getModRevision());
                return;
            }
        }
    }

    private void follow(KeyValue leader, long revision) {
        send(leader, revision);
        watch(KeyRange.key(leader.getKey()), revision, this::leaderChanged);
    }

    private void leaderChanged(List<Event> events) {
        for (Event event : events) {
            if (event.getType() == Event.EventType.DELETE) {
                store.endWatch();
                findLeader();
                return;
            }
            send(event.getKv(), event.getKv().getModRevision());
        }
    }

    private void watch(KeyRange keys, long after, Consumer<List<Event>> events) {
        store.watch(keys, after + 1, events, this::findLeader, this::fail);
    }

    private void send(KeyValue leader, long revision) {
        if (leader.equals(last)) {
            return; // read again after an interruption
        }
        last = leader;
        boolean waiting = unsent != null;
        ResponseHeader.Builder at = header.toBuilder().setRevision(revision);
        unsent = LeaderResponse.newBuilder().setHeader(at).setKv(leader).build();
        if (sink.writable()) {
            sendLatest();
        } else if (!waiting) {
            sink.onWritable(this::sendLatest);
        }
    }

    private void sendLatest() {
        LeaderResponse latest = unsent;
        unsent = null;
        if (!ended && latest != null) {
            sink.send(latest.toByteArray());
        }
    }

    private void fail(Throwable error) {
        if (!ended) {
            cancel();
            sink.end(CallerStore.asUnknown(error));
        }
    }

    @Override
    public void cancel() {
        ended = true;
        store.endWatch();
    }
}
