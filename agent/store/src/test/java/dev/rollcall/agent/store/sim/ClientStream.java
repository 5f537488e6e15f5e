package dev.rollcall.agent.store.sim;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A stream to one member, as its client sees it. */
final class ClientStream implements StreamSink {
    final SimMember member;

    private final Simulation world;
    private final Executor loop;
    private final Consumer<byte[]> responses;
    private StreamCall call = StreamCall.CLOSED;
    private long blockedUntil;
    private boolean closed;

    ClientStream(Simulation world, EtcdMethod method, Consumer<byte[]> responses) {
        this.world = world;
        this.member = world.anyOf(world.hosts).member;
        this.loop = member.runtime.anyLoop();
        this.responses = responses;
        loop.execute(() -> call = member.backend.open(
                method,
                new CallContext(new Caller(Caller.Kind.CLIENT, "client", null, null), world.oneIn(2), 0),
                this));
    }

    void request(Message.Builder request) {
        byte[] encoded = request.build().toByteArray();
        loop.execute(() -> call.message(encoded));
    }

    void stopReading(long micros) {
        blockedUntil = Math.max(blockedUntil, world.timeline.now() + micros);
    }

    boolean isOpen() {
        return !closed && !member.runtime.isKilled();
    }

    void close() {
        closed = true;
        loop.execute(() -> call.cancel());
    }

    @Override
    public void send(byte[] message) {
        if (!closed) {
            responses.accept(message);
        }
        member.runtime.preempt();
    }

    @Override
    public boolean writable() {
        member.runtime.preempt();
        return world.timeline.now() >= blockedUntil;
    }

    @Override
    public void onWritable(Runnable handler) {
        world.journal.count(Seen.SLOW_WATCHERS);
        world.timeline.after(blockedUntil - world.timeline.now(), () -> loop.execute(handler));
    }

    @Override
    public void end(@Nullable EtcdException error) {
        closed = true;
        boolean expected = error != null
                && Stream.of(
                                EtcdError.NO_LEADER,
                                EtcdError.STOPPED,
                                EtcdError.TIMEOUT,
                                EtcdError.NOT_SUPPORTED_FOR_LEARNER)
                        .anyMatch(kind -> kind.matches(error));
        world.journal.check(expected, () -> "(25) " + member.host + " has ended a stream with " + error);
    }
}
