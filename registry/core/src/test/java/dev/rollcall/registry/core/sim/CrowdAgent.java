package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.register.Presence;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** One run of an agent of a crowd, with configured instances that have no checks, and clients that use a few services. */
final class CrowdAgent {
    final Role role;
    final SimulatedProcess process;
    final VoterLink link;

    private final EndpointTable table;
    private final AgentIdentity identity;

    /**
     * What an agent does in each of its runs.
     *
     * @param offered the services of which it has an instance, with its name as the id
     * @param holdsAll whether its table has the whole registry
     */
    record Role(String name, String address, List<String> offered, List<String> used, boolean holdsAll) {
        /** The agent of a voter, which records the history. Its calls need no admission. */
        static final Role MEMBER = new Role("voter", "10.1.0.1", List.of(), List.of(), true);
    }

    CrowdAgent(Vertx vertx, Events events, SplittableRandom random, CrowdStore store, Role role) {
        this.role = role;
        boolean member = role.equals(Role.MEMBER);
        this.process = new SimulatedProcess(vertx, events, random.split(), () -> {});
        this.identity = new AgentIdentity(role.name(), process.currentTimeMillis());
        this.link = new VoterLink(events, random.split(), store, process, member);
        KeyValue keys = link.keyValue();
        table = EndpointTable.of(Protection.ON, process, keys, CrowdAgent::probes);
        table.onDemand(new OnDemand(() -> true, !role.holdsAll(), Set.copyOf(role.used()), null));
        List<ServiceDefinition> instances = role.offered().stream()
                .map(service -> ServiceDefinition.named(service)
                        .id(role.name())
                        .address(role.address())
                        .port(8_000 + role.offered().indexOf(service))
                        .withoutPortCheck()
                        .build())
                .toList();
        LocalServices services = Registry.create(
                        process,
                        keys,
                        CrowdAgent::probes,
                        identity,
                        table,
                        new LocalServicesOptions(instances, Duration.ZERO, null, false))
                .services();
        History history = new History(process, keys, role.name(), member, table.all());
        history.preferMembers(() -> member, () -> Future.succeededFuture(true));
        table.start();
        services.start();
        services.newPresence(table.uses(), table::expireUses, new Presence.Self("", "", "", () -> "client"))
                .start();
        history.start();
    }

    /** No probe ever ends, so the lists are those of the store. */
    private static Probes probes(EventLoop loop) {
        return new Probes(loop, JvmHosts.of(loop.vertx())) {
            @Override
            public Probe ofPort(HostPort address, PortProtocol protocol) {
                return super.ofPort(address, PortProtocol.NONE);
            }

            @Override
            public Probe of(CheckDefinition check) {
                return () -> Promise.<CheckResult>promise().future();
            }
        };
    }

    /** Whether a quorum has confirmed the lists since a time. */
    boolean isCurrent(long withinMs) {
        return table.status().ready().succeeded() && !table.status().isOutdated() && table.ageMs() <= withinMs;
    }

    /** Whether a record is of this run. */
    boolean hasWritten(KeyValue.Pair record) {
        return InstanceRecord.decode(record.key(), record.value()).agent().equals(identity);
    }

    long passing(String service) {
        return table.all().snapshot().service(service).instances().stream()
                .filter(instance -> instance.status() == Status.PASSING)
                .count();
    }

    void kill() {
        process.kill();
        link.disconnect();
    }
}
