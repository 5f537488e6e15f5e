package dev.rollcall.client.wire;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * Keeps the connection open by which an agent notices the crash of this process. A registration also works without it, and its
 * heartbeats report an unavailable agent, so only a refusal is logged. Thread-safe; the state is confined to the loop.
 */
public final class HeldConnection implements EventStream.Listener {
    private static final ScheduledExecutorService LOOP = Daemons.pool("rollcall-connections", 1);
    private static final long MIN_DELAY_MS = 200;
    private static final long REFUSED_RETRY_MS = 30_000;
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

    /** Three heartbeats of the agent. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(45);

    private final EventStream stream;
    private final Runnable onOpen;
    private final BiConsumer<Level, String> log;
    private boolean refusalLogged;

    /** @param onOpen runs each time the agent has accepted the connection, and must not block */
    public HeldConnection(HttpAgent agent, String path, Runnable onOpen, BiConsumer<Level, String> log) {
        var agents = new EventStream.Agents(
                List.of(agent), SILENCE_TIMEOUT, SILENCE_TIMEOUT, MAX_BACKOFF, LOOP, new AtomicInteger());
        this.onOpen = onOpen;
        this.log = log;
        this.stream = new EventStream(agents, path, this);
    }

    /** Opens a new connection, without waiting for it. */
    public void open() {
        stream.start();
    }

    public void close() {
        stream.close();
    }

    @Override
    public String path(String target) {
        return target;
    }

    @Override
    public boolean acceptsWithoutList() {
        refusalLogged = false;
        onOpen.run();
        return true;
    }

    /** Status 404 is that of an agent that has lost the instance. */
    @Override
    public long minDelayMs(int status, String reason) {
        boolean refused = status >= 300 && status < 500;
        if (refused && status != 404 && !refusalLogged) {
            refusalLogged = true;
            log.accept(
                    Level.WARNING,
                    "the agent refuses the connection of an instance, so it notices a crash only by the TTL: "
                            + reason);
        }
        return refused ? REFUSED_RETRY_MS : MIN_DELAY_MS;
    }

    @Override
    public void list(String json, int agent) {}

    @Override
    public void failed(String reason) {}
}
