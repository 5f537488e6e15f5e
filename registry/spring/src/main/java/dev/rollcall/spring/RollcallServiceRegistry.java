package dev.rollcall.spring;

import dev.rollcall.client.Instance;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.client.wire.RegistrationInternal;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/** Registers this application or any other instance on request, and serves Actuator's endpoint {@code serviceregistry}. Thread-safe. */
final class RollcallServiceRegistry implements ServiceRegistry<Registration> {
    private static final String UP = "UP";
    private static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";

    private final Rollcall rollcall;
    private final Map<String, dev.rollcall.client.Registration> others = new ConcurrentHashMap<>();
    private final Set<String> drained = ConcurrentHashMap.newKeySet();

    RollcallServiceRegistry(Rollcall rollcall) {
        this.rollcall = rollcall;
    }

    @Override
    public void register(Registration given) {
        if (given instanceof CloudRegistration self) {
            self.own().start();
            return;
        }
        Map<String, String> meta = new HashMap<>(Objects.requireNonNullElse(given.getMetadata(), Map.of()));
        if (given.isSecure()) {
            meta.put(EndpointInstance.SECURE, "true");
        }
        others.computeIfAbsent(
                key(given),
                absent -> rollcall.register(Instance.of(given.getServiceId(), given.getPort())
                        .withAddress(given.getHost())
                        .withMeta(meta)));
    }

    @Override
    public void deregister(Registration given) {
        if (given instanceof CloudRegistration self) {
            self.own().stop();
        } else {
            drained.remove(key(given));
            Optional.ofNullable(others.remove(key(given))).ifPresent(registered -> registered.close());
        }
    }

    @Override
    public void setStatus(Registration given, String status) {
        boolean drain = switch (status.toUpperCase(Locale.ROOT)) {
            case UP, "CANCEL_OVERRIDE" -> false;
            case OUT_OF_SERVICE, "DOWN" -> true;
            default -> throw new IllegalArgumentException("the status has to be UP, OUT_OF_SERVICE or DOWN");
        };
        if (given instanceof CloudRegistration self) {
            self.own().setPaused(drain);
        } else {
            find(given)
                    .map(RegistrationInternal.class::cast)
                    .orElseThrow(() -> new IllegalStateException(key(given) + " is not registered"))
                    .setDrained(drain, "");
            var unused = drain ? drained.add(key(given)) : drained.remove(key(given));
        }
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's signature
    public <T> T getStatus(Registration given) {
        boolean paused = given instanceof CloudRegistration self ? self.own().isPaused() : drained.contains(key(given));
        boolean accepted =
                find(given).filter(registered -> registered.problem().isEmpty()).isPresent();
        return (T) (paused ? OUT_OF_SERVICE : accepted ? UP : "UNKNOWN");
    }

    /** The client deregisters all instances when it is closed. */
    @Override
    public void close() {}

    private Optional<dev.rollcall.client.Registration> find(Registration given) {
        return given instanceof CloudRegistration self
                ? self.own().registration()
                : Optional.ofNullable(others.get(key(given)));
    }

    private static String key(Registration given) {
        return AgentRegistration.defaultId(given.getServiceId(), given.getHost(), given.getPort());
    }
}
