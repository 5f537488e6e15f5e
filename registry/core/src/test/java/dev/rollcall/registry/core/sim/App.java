package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A service on a host, and what its agent has been told about it: the model that the invariants compare with. */
final class App {
    static final String CHECK = "check";
    static final Duration WARM_UP = Duration.ofSeconds(10);

    /** A reason why an instance must get no traffic. */
    enum Reason {
        UNREGISTERED,
        FAILED_REPORT,
        FAILED_PROBES,
        MAINTENANCE,
        DRAINED
    }

    /** Whether a reason applies. It is unknown from the start of a call until the agent has confirmed it. */
    enum State {
        NO,
        UNKNOWN,
        YES
    }

    final String service;
    final String id;
    final int port;
    /** The status of its TTL check before the first report; null if it has a TCP check instead. */
    final @Nullable Status firstReport;

    final Map<Reason, State> reasons = new EnumMap<>(Reason.class);
    boolean configured;
    /** Each reload gives a configured service another tag. */
    int version;

    boolean listening = true;
    int failedProbes;
    /** Whether its check for the tag passes. */
    boolean primary = true;
    /** Whether the running agent has seen that check fail last. */
    boolean seenAsStandby;
    /** Whether a call to the agent is in flight; an application makes one at a time. */
    boolean calling;

    App(String service, String id, int port, boolean configured, @Nullable Status firstReport) {
        this.service = service;
        this.id = id;
        this.port = port;
        this.configured = configured;
        this.firstReport = firstReport;
        forgotten();
    }

    String key() {
        return InstanceRecord.instanceKey(service, id);
    }

    List<String> tags() {
        return primary ? List.of("v" + version, Routing.TAG) : List.of("v" + version);
    }

    /** Some versions lack the named port, and the others move it. */
    Map<String, Integer> ports() {
        return version % 3 == 2 ? Map.of() : Map.of(Routing.PORT, port + 1_000 + version);
    }

    /** The first application of each host has a warm-up. */
    boolean warmsUp() {
        return port == 8080;
    }

    boolean isRegistered() {
        return reasons.get(Reason.UNREGISTERED) == State.NO;
    }

    ServiceDefinition definition(String address) {
        // The TTL is longer than a run, so that only reports and restarts can change the status.
        CheckDefinition.Builder check = firstReport == null
                ? CheckDefinition.tcp(address + ":" + port)
                : CheckDefinition.of(new CheckAction.Ttl(Duration.ofHours(1))).initialStatus(firstReport);
        return ServiceDefinition.named(service)
                .id(id)
                .address(address)
                .port(port)
                .warmUp(warmsUp() ? WARM_UP : Duration.ZERO)
                .tag(tags().get(0))
                .attributes(none -> none.withPorts(ports()))
                .check(check.id(CHECK).build())
                .check(CheckDefinition.tcp(address + ":" + port)
                        .tag(Routing.TAG)
                        .build())
                .build();
    }

    /** The agent knows nothing but the definition of a configured service. */
    void forgotten() {
        for (Reason reason : Reason.values()) {
            reasons.put(reason, State.NO);
        }
        reasons.put(Reason.UNREGISTERED, configured ? State.NO : State.YES);
        // Without its files, an agent may take the status from the record of its previous run.
        reasons.put(Reason.FAILED_REPORT, firstReport == null ? State.NO : State.UNKNOWN);
    }

    /** Returns a reason that certainly applies; null if there is none. */
    @Nullable
    Reason certainlyOut() {
        return reasons.keySet().stream()
                .filter(reason -> reasons.get(reason) == State.YES)
                .findFirst()
                .orElse(null);
    }

    boolean certainlyHealthy() {
        return listening && reasons.values().stream().allMatch(state -> state == State.NO);
    }

    @Override
    public String toString() {
        return service + "/" + id;
    }
}
