package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One connection through a {@link PeerProxy}. Applies the link's state to frames from the connecting side, and forwards
 * bytes of the other direction unchanged.
 */
final class PeerRelay {
    /** Limit of queued frames. Above it the relay stops reading, so that the sender's own queues fill up. */
    private static final int MAX_WAITING = 4_096;

    /** Link of a process that is not a member yet and only requests the cluster info. Never disturbed. */
    private static final PeerProxy.Link NO_MEMBERS = new PeerProxy.Link(0, 0);

    private record QueuedFrame(Buffer frame, long dueNanos) {}

    private final PeerProxy proxy;
    private final NetSocket dialler;
    private final int target;
    private final Deque<QueuedFrame> queued = new ArrayDeque<>();
    private PeerProxy.@Nullable Link link;
    private @Nullable NetSocket member;
    private boolean dialled;
    private boolean timerSet;
    private boolean ended;

    PeerRelay(PeerProxy proxy, NetSocket dialler, int target) {
        this.proxy = proxy;
        this.dialler = dialler;
        this.target = target;
    }

    void start() {
        dialler.handler(new Frames(this::frame, what -> dialler.close()));
        dialler.exceptionHandler(e -> {});
        dialler.closeHandler(v -> end());
    }

    private void frame(FrameType type, Buffer payload) {
        PeerProxy.Link known = link;
        if (known == null) {
            known = type == FrameType.HANDSHAKE ? linkOf(HandshakeMessage.decode(payload)) : NO_MEMBERS;
            link = known;
        }
        switch (proxy.fate(known)) {
            case DROP -> {}
            case RESET -> dialler.close();
            case PASS, STALL -> {
                long due = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(proxy.delayMs(known));
                queued.add(new QueuedFrame(Frames.of(type, payload.getBytes()), due));
                if (queued.size() >= MAX_WAITING) {
                    dialler.pause();
                }
                forward();
            }
        }
    }

    private static PeerProxy.Link linkOf(HandshakeMessage message) {
        return new PeerProxy.Link(message.from(), message.sender().to());
    }

    void fateChanged() {
        if (link != null) {
            switch (proxy.fate(link)) {
                case DROP -> queued.clear();
                case RESET -> dialler.close();
                case PASS, STALL -> {}
            }
            forward();
        }
    }

    /** Forwards the frames that are due, in order. */
    private void forward() {
        if (ended || link == null || proxy.fate(link) == PeerProxy.Fate.STALL || queued.isEmpty()) {
            return;
        }
        if (member == null) {
            dial();
            return;
        }
        QueuedFrame next;
        while ((next = queued.peek()) != null && !member.writeQueueFull()) {
            long earlyMs = TimeUnit.NANOSECONDS.toMillis(next.dueNanos() - System.nanoTime());
            if (earlyMs > 0) {
                forwardIn(earlyMs);
                return;
            }
            member.write(queued.remove().frame());
        }
        if (queued.isEmpty()) {
            dialler.resume();
        } else {
            member.drainHandler(v -> forward());
        }
    }

    private void forwardIn(long ms) {
        if (!timerSet) {
            timerSet = true;
            proxy.vertx().setTimer(ms, id -> {
                timerSet = false;
                forward();
            });
        }
    }

    private void dial() {
        if (dialled) {
            return;
        }
        dialled = true;
        proxy.dial(target).onFailure(e -> dialler.close()).onSuccess(out -> {
            member = out;
            out.exceptionHandler(e -> {});
            out.handler(dialler::write);
            out.closeHandler(v -> dialler.close());
            if (ended) {
                out.close();
            }
            forward();
        });
    }

    private void end() {
        ended = true;
        queued.clear();
        proxy.ended(this);
        if (member != null) {
            member.close();
        }
    }
}
