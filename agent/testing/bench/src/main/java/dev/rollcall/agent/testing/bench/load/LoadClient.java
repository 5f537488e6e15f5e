package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.ResponseListener;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client with one operation in flight. The next one starts when that has completed; at a fixed rate, not before it is due. */
abstract class LoadClient implements ResponseListener {
    final GrpcChannel channel;
    private final LoadRun run;
    private final LatencyRecorder recorder;
    private long startNanos;

    LoadClient(LoadRun run, GrpcChannel channel) {
        this.run = run;
        this.channel = channel;
        this.recorder = run.recorder(channel.eventLoop());
    }

    /** Starts an operation, which {@link #complete} ends. */
    abstract void send(long number, long startNanos);

    /** Releases what the client holds after its last operation. */
    void close() {}

    final void start() {
        channel.eventLoop().execute(this::next);
    }

    /** Records the outcome of the operation in flight, and starts the next one. */
    final void complete(@Nullable String error) {
        recorder.record(startNanos, System.nanoTime(), error);
        run.complete();
        next();
    }

    private void next() {
        long number = run.take();
        if (number == LoadRun.NONE || !channel.isOpen()) {
            close();
            run.leave();
            return;
        }
        startNanos = run.dueNanos(number);
        long delayNanos = startNanos - System.nanoTime();
        if (delayNanos > 0) {
            var unused = channel.eventLoop().schedule(() -> send(number, startNanos), delayNanos, TimeUnit.NANOSECONDS);
        } else {
            send(number, startNanos);
        }
    }
}
