package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.agents.VanishedAgents;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.register.Presence;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.register.external.ExternalChecker;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** One run of an agent: the product's registration, checks, table and history, connected as in the server. */
final class Agent {
    final SimulatedProcess process;
    final StoreLink link;
    final EndpointTable table;
    final LocalServices services;
    final History history;
    final InstanceRequests requests;
    final ExternalServices external;
    final StoreWriter writer;
    final Presence presence;
    /** Whether the table may hold single services. It ends as when an agent becomes a voter. */
    boolean onDemand;

    private final World world;
    private final Host host;
    private final List<Probes> probes = new ArrayList<>();

    Agent(World world, Host host) {
        this.world = world;
        this.host = host;
        ListInvariants invariants = new ListInvariants(world, this);
        process = new SimulatedProcess(world.vertx, world.events, world.random.split(), invariants::check);
        link = new StoreLink(world.events, world.random.split(), world.store, process, host::writing);
        KeyValue store = link.keyValue();
        table = EndpointTable.of(Protection.ON, process, store, this::probes);
        onDemand = !host.member && world.random.nextBoolean();
        table.onDemand(new OnDemand(() -> onDemand, true, Set.of(), null));
        services = Registry.create(
                        process,
                        store,
                        this::probes,
                        new AgentIdentity(host.name, process.currentTimeMillis()),
                        table,
                        new LocalServicesOptions(host.configured(), Duration.ofSeconds(1), host.savedServices(), false))
                .services();
        history = new History(process, store, host.name, host.member, table.all());
        requests = new InstanceRequests(
                process, store, host.name, services.instances(), services.modes(), table.barrier());
        external = new ExternalServices(process, store, table.all(), table.barrier());
        writer = (conditions, operations) -> store.txn(conditions, operations, List.of());
        history.preferMembers(() -> host.member, () -> Future.succeededFuture(world.membersAreAgents));
        history.electAlsoIf(external::exist);
        ExternalChecker checker = new ExternalChecker(services.external(), external);
        VanishedAgents agents = new VanishedAgents(process, store, Long.MAX_VALUE);
        history.whileRecorder(checker::start, checker::stop);
        history.whileRecorder(elected -> agents.start(), agents::stop);
        presence = services.newPresence(table.uses(), table::expireUses, new Presence.Self("", "", "", () -> "client"));
    }

    void start() {
        history.restoreLosses(table.all(), table.suspects());
        table.start();
        services.start();
        presence.start();
        history.start();

        // Only the suspects of services that clients use are probed.
        table.subscribe(World.SERVICES.get(world.random.nextInt(World.SERVICES.size())), (view, reset) -> {});
    }

    void lookUp(String service) {
        boolean held = table.status().holds(service);
        table.find(service).onSuccess(found -> {
            if (!held && !found.view().instances().isEmpty()) {
                world.occurred(Feature.SERVICE_LOADED_ON_DEMAND);
            }
        });
    }

    @Override
    public String toString() {
        return host.name;
    }

    void kill() {
        process.kill();
        link.silenceWatches(0);
        probes.forEach(Probes::close);
    }

    private CheckResult connect(CheckDefinition check) {
        return check.id().equals(ExternalApps.CHECK) ? world.external.probe(this, check) : world.connect(host, check);
    }

    private Probes probes(EventLoop loop) {
        Probes simulated = new Probes(loop, JvmHosts.of(world.vertx)) {
            @Override
            public Probe ofPort(HostPort address, PortProtocol protocol) {
                return super.ofPort(address, PortProtocol.NONE);
            }

            @Override
            public Probe of(CheckDefinition check) {
                return () -> {
                    Promise<CheckResult> result = Promise.promise();
                    process.deliver(1, () -> result.complete(connect(check)));
                    return result.future();
                };
            }
        };
        probes.add(simulated);
        return simulated;
    }
}
