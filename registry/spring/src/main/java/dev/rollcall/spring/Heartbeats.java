package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import dev.rollcall.client.wire.ClientInternal;
import dev.rollcall.client.wire.Daemons;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Publishes a {@link HeartbeatEvent} after each change of a list that the application has asked for, and periodically. The
 * gateway's discovery locator, Spring Boot Admin and the client of the config server then read the registry again.
 */
final class Heartbeats implements SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(Heartbeats.class);

    /** That of Eureka. */
    private static final long PERIOD_SECONDS = 30;

    /** Changes within this time share an event, because a listener may read all services. */
    private static final long DELAY_MS = 250;

    private final ScheduledExecutorService thread = Daemons.pool("rollcall-heartbeats", 1);
    private final ApplicationEventPublisher events;
    private final AtomicBoolean due = new AtomicBoolean();
    private final AtomicLong count = new AtomicLong();
    private volatile @Nullable ScheduledFuture<?> periodic;

    Heartbeats(Rollcall rollcall, ApplicationEventPublisher events) {
        this.events = events;
        // A test of an application can replace the client with a mock.
        if (rollcall instanceof ClientInternal<?> client) {
            client.onAnyChange(this::changed);
        }
    }

    @Override
    public void start() {
        periodic = thread.scheduleWithFixedDelay(this::changed, 0, PERIOD_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void stop() {
        Optional.ofNullable(periodic).ifPresent(timer -> timer.cancel(false));
        periodic = null;
    }

    @Override
    public boolean isRunning() {
        return periodic != null;
    }

    private void changed() {
        if (due.compareAndSet(false, true)) {
            var unused = thread.schedule(this::publish, DELAY_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void publish() {
        due.set(false);
        try {
            if (isRunning()) {
                events.publishEvent(new HeartbeatEvent(this, count.incrementAndGet()));
            }
        } catch (RuntimeException e) {
            LOG.warn("A listener of Rollcall's HeartbeatEvent has failed", e);
        }
    }
}
