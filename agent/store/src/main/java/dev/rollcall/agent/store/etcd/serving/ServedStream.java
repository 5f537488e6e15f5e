package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A stream served by this member. It ends once: the client cancels it, or the member ends it. Used on its event loop. */
public abstract class ServedStream implements StreamCall {
    protected final StreamSink sink;
    private boolean ended;
    private boolean endedByMember;
    private boolean awaitingWritable;
    private @Nullable Set<ServedStream> openStreams;

    protected ServedStream(StreamSink sink) {
        this.sink = sink;
    }

    /** Keeps this stream in the set until it ends. */
    public final void trackIn(Set<ServedStream> open) {
        openStreams = open;
        open.add(this);
    }

    /** Runs a task when the client reads again, unless one is waiting already. */
    protected final void whenWritable(Runnable task) {
        if (!ended && !awaitingWritable) {
            awaitingWritable = true;
            sink.onWritable(() -> {
                awaitingWritable = false;
                task.run();
            });
        }
    }

    /** Handles a message of the client while the stream is open. An {@link EtcdException} ends the stream. */
    protected abstract void receive(byte[] message);

    @Override
    public final void message(byte[] message) {
        try {
            if (!ended) {
                receive(message);
            }
        } catch (EtcdException e) {
            end(e);
        }
    }

    /** Releases the resources of the stream. Called once, when it has ended. */
    protected void release() {}

    /** Does nothing by default: a client that has sent its last request still receives responses. */
    @Override
    public void halfClose() {}

    @Override
    public final void cancel() {
        if (!ended) {
            ended = true;
            if (openStreams != null) {
                openStreams.remove(this);
            }
            release();
        }
    }

    /** Releases all resources and ends the stream, with an error or without. Has no effect on an ended stream. */
    public final void end(@Nullable EtcdException error) {
        if (!ended) {
            endedByMember = true;
            cancel();
            sink.end(error);
        }
    }

    /** Whether the client has cancelled the stream, or has lost its connection. */
    protected final boolean endedByClient() {
        return ended && !endedByMember;
    }

    /** Whether the client or this member has ended the stream. */
    public final boolean ended() {
        return ended;
    }
}
