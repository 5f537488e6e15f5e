package dev.rollcall.spring;

import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Registration;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.wire.RegistrationInternal;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Keeps the application registered while its context runs, and reports its readiness.
 *
 * <p>The default phase of a {@link SmartLifecycle} is the highest, so this bean starts after the web servers listen and
 * stops before their graceful shutdown begins.
 */
final class AutoRegistration implements SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(AutoRegistration.class);

    private final Rollcall rollcall;
    final LocalInstance local;
    private final ApplicationContext context;

    /** The application may change it before the registration. */
    final Map<String, String> metadata = new ConcurrentHashMap<>();

    private volatile ReadinessState readiness;
    private volatile boolean paused;
    private volatile @Nullable Registration registration;

    /** The steps of a registration, for Spring Cloud's events. This class works without Spring Cloud. */
    enum Step {
        BEFORE_START,
        AFTER_START,
        BEFORE_STOP,
        AFTER_STOP
    }

    /** A bean that learns of each step. */
    interface Observer {
        void reached(Step step);
    }

    AutoRegistration(
            Rollcall rollcall, LocalInstance local, ApplicationContext context, ApplicationAvailability availability) {
        this.rollcall = rollcall;
        this.local = local;
        this.context = context;
        this.readiness = availability.getReadinessState();
    }

    @Override
    public synchronized void start() {
        if (isRunning()) {
            return;
        }
        if (local.port() == null) {
            LOG.info(
                    "Not registering with Rollcall: there is no web server, and rollcall.registration.port is not set");
            return;
        }
        local.meta().forEach(metadata::putIfAbsent);
        reached(Step.BEFORE_START);
        Instance instance = Objects.requireNonNull(local.describe(metadata));
        LOG.info("Registering " + instance + " with Rollcall");
        registration = rollcall.register(instance.withHealth(this::health));
        reportReadiness();
        reached(Step.AFTER_START);
    }

    private void reached(Step step) {
        context.getBeansOfType(Observer.class).values().forEach(observer -> observer.reached(step));
    }

    Optional<Registration> registration() {
        return Optional.ofNullable(registration);
    }

    /** A paused instance is also critical, which holds even if its agent loses the drain. */
    void setPaused(boolean pause) {
        paused = pause;
        registration()
                .map(RegistrationInternal.class::cast)
                .ifPresent(current -> current.setDrained(pause, pause ? "paused by the application" : ""));
        reportReadiness();
    }

    boolean isPaused() {
        return paused;
    }

    /** Deregisters the instance, and blocks for the drain delay. */
    @Override
    public synchronized void stop() {
        Registration current = registration;
        registration = null;
        if (current != null) {
            LOG.info("Deregistering from Rollcall, and serving requests for the drain delay");
            try (current) {
                reached(Step.BEFORE_STOP);
            }
            reached(Step.AFTER_STOP);
        }
    }

    @Override
    public boolean isRunning() {
        return registration != null;
    }

    /** Drains before the other listeners of this event shut down schedulers and clients that requests still need. */
    @EventListener
    @Order(Ordered.HIGHEST_PRECEDENCE)
    void onClose(ContextClosedEvent event) {
        if (!isFromChild(event)) {
            stop();
        }
    }

    @EventListener
    void onReadiness(AvailabilityChangeEvent<ReadinessState> event) {
        if (!isFromChild(event)) {
            readiness = event.getState();
            reportReadiness();
        }
    }

    /** A report with a new level is sent at once, whereas {@link #health} is only asked before a heartbeat. */
    private void reportReadiness() {
        Registration current = registration;
        if (current != null) {
            current.report(
                    paused
                            ? Health.critical("paused by the application")
                            : readiness == ReadinessState.ACCEPTING_TRAFFIC ? Health.passing() : refusing());
        }
    }

    private Health health() {
        return readiness == ReadinessState.ACCEPTING_TRAFFIC ? local.checkReadinessGroup() : refusing();
    }

    private static Health refusing() {
        return Health.critical("the readiness state is REFUSING_TRAFFIC");
    }

    /** A context also receives the events of its children, such as those of load balancers and the management server. */
    private boolean isFromChild(ApplicationEvent event) {
        return event.getSource() instanceof ApplicationContext source && !source.equals(context);
    }
}
