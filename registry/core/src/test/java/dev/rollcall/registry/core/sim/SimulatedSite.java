package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.core.imports.sites.SiteImporters;
import dev.rollcall.registry.core.liveness.ProbeRound;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/** A store with two voters that import, and a sidecar that holds only what it uses. */
final class SimulatedSite {
    static final Duration EXPIRY = Duration.ofMinutes(30);

    final String name;
    final SimulatedStore store;
    final List<Node> nodes = new ArrayList<>();
    /** The sites that this one cannot reach. */
    final Set<String> cut = new HashSet<>();

    /** What a connection to an instance gets, by {@code host:port}. The instances that are missing here serve. */
    final Map<String, CheckResult.Outcome> dead = new HashMap<>();

    /** The sites whose instances cannot be reached from this one. */
    final Set<String> unreachable = new HashSet<>();
    /** The ids of the instances whose records say that their address is a guess. */
    final Set<String> guessed = new HashSet<>();

    /** The ids of the instances whose records are handed over. */
    final Set<String> handedOver = new HashSet<>();

    /** What a request to an instance gets although its port is open, by {@code host:port}: it is frozen, or dead behind a proxy. */
    final Map<String, CheckResult.Outcome> deadBehindPort = new HashMap<>();

    /** Whether the instances send a banner of their own protocol, as MySQL does. */
    boolean speaksFirst;

    /** That of the records that are written from now on. */
    PortProtocol speaks = PortProtocol.NONE;

    /** That of the nodes that start from now on. */
    Protection protection = Protection.ON;

    long siteBytes = 1 << 20;
    long bytesPerHour = 64 << 20;
    long listMs;
    boolean forced;

    private final Vertx vertx;
    private final Events events;
    private final SplittableRandom random;
    private final Map<String, SimulatedSite> all;
    private int started;

    SimulatedSite(String name, Vertx vertx, Events events, SplittableRandom random, Map<String, SimulatedSite> all) {
        this.name = name;
        this.vertx = vertx;
        this.events = events;
        this.random = random;
        this.all = all;
        this.store = new SimulatedStore(vertx, events);
        store.keys.identified();
        all.put(name, this);
        List.of(true, true, false).forEach(voter -> nodes.add(new Node(voter)));
    }

    final class Node {
        final String id = name + started++;
        final SimulatedProcess process = new SimulatedProcess(vertx, events, random.split(), () -> {});
        final StoreLink link = new StoreLink(events, random.split(), store, process, put -> {});
        final EndpointTable table = EndpointTable.of(protection, process, link.keyValue(), this::probes);
        final Map<StoreLink, String> connections = new LinkedHashMap<>();
        final SiteImporters importers;
        final boolean voter;
        boolean withoutRoute;

        /** What a firewall or a mesh makes of every probe; null without one. */
        CheckResult.@Nullable Outcome blocked;

        Node(boolean voter) {
            this.voter = voter;
            OnDemand scope = new OnDemand(() -> !voter, true, Set.of(), null);
            table.onDemand(scope).sites().configure(name, siteBytes, scope);
            importers = new SiteImporters(
                    process,
                    link.keyValue(),
                    table.sites(),
                    new SiteImporters.Options(id, () -> voter, this::connect, this::newTable, bytesPerHour));
            table.start();
        }

        private StandaloneTable newTable(KeyValue of) {
            return new StandaloneTable(protection, process, of, this::probes);
        }

        Probes probes(EventLoop on) {
            return new Probes(on, JvmHosts.of(vertx)) {
                @Override
                public Probe ofPort(HostPort address, PortProtocol protocol) {
                    return () -> Future.future(result -> {
                        CheckResult.Outcome open = address.port() == ProbeRound.DECOY_PORT
                                ? CheckResult.Outcome.REFUSED
                                : connectTo(address.toString());
                        boolean asks = open == CheckResult.Outcome.PASS && protocol != PortProtocol.NONE;
                        CheckResult.Outcome response = speaksFirst ? CheckResult.Outcome.WARN : open;
                        CheckResult.Outcome outcome = blocked != null
                                ? blocked
                                : asks ? deadBehindPort.getOrDefault(address.toString(), response) : open;
                        long delayMs = outcome == CheckResult.Outcome.FAIL
                                ? 1_500
                                : outcome == CheckResult.Outcome.SILENT ? 3_000 : 1;
                        process.deliver(delayMs, () -> result.complete(new CheckResult(outcome, "")));
                    });
                }
            };
        }

        private Future<SiteImporters.Connection> connect(SiteLink defined) {
            String site = defined.join().get(0);
            StoreLink wan = new StoreLink(
                    events,
                    random.split(),
                    Objects.requireNonNull(all.get(site)).store,
                    process,
                    put -> Assertions.fail("a link has written " + put));
            connections.put(wan, site);
            wan.setListTime(listMs);
            wan.setCut(withoutRoute || cut.contains(site));
            return Future.succeededFuture(new SiteImporters.Connection(
                    wan.keyValue(), one -> !one.address().startsWith("127."), () -> connections.remove(wan)));
        }

        void applyCuts() {
            connections.forEach((wan, site) -> wan.setCut(withoutRoute || cut.contains(site)));
        }

        /** Returns the lists that a subscriber gets from now on, without repetitions. */
        List<String> follow(String target) {
            List<String> lists = new ArrayList<>();
            Target last = Target.candidates(target).stream()
                    .reduce((first, second) -> second)
                    .orElseThrow();
            table.subscribe(last, (view, reset) -> {
                String ids = ids(view.select(last));
                if (lists.isEmpty() || !lists.get(lists.size() - 1).equals(ids)) {
                    lists.add(ids);
                }
            });
            return lists;
        }

        String find(String target) {
            Future<Targets.Resolved> found = Targets.find(Target.candidates(target), table::find);
            while (!found.isComplete()) {
                events.run(10);
            }
            return found.failed()
                    ? String.valueOf(found.cause())
                    : ids(found.result().view());
        }

        Node restart() {
            process.kill();
            link.silenceWatches(0);
            connections.keySet().forEach(wan -> wan.silenceWatches(0));
            Node next = new Node(voter);
            nodes.set(nodes.indexOf(this), next);
            return next;
        }
    }

    /** Returns the result of a connection from this site to an instance of any site. */
    CheckResult.Outcome connectTo(String hostPort) {
        String site = hostPort.substring(hostPort.lastIndexOf('.') + 1, hostPort.indexOf(':'));
        return unreachable.contains(site)
                ? CheckResult.Outcome.FAIL
                : Objects.requireNonNull(all.get(site)).dead.getOrDefault(hostPort, CheckResult.Outcome.PASS);
    }

    String hostPort(String service, String id) {
        return id + "." + service + "." + name + ":80";
    }

    /** A suspect has a question mark. */
    static String ids(ServiceView view) {
        return view.endpoints().stream()
                .map(one -> one.id() + (one.status() == Status.SUSPECT ? "?" : ""))
                .collect(Collectors.joining(" "));
    }

    Node sidecar() {
        return nodes.get(2);
    }

    Node importerOf(String site) {
        return nodes.stream()
                .filter(node -> node.id.equals(store.keys.get(SiteDirectory.IMPORTERS + site)))
                .findFirst()
                .orElseThrow();
    }

    LinkState state(String site) {
        return Objects.requireNonNull(sidecar().table.sites().link(site));
    }

    void link(String site, String... services) {
        store.keys.put(
                SiteLink.DEFINITIONS + site,
                new SiteLink(List.of(site), List.of(services), EXPIRY, Map.of(), forced).encode());
        store.keys.put(
                SiteDirectory.LINKS + site,
                LinkState.connecting(sidecar().process.currentTimeMillis())
                        .encode()
                        .encode());
    }

    void unlink(String site) {
        Stream<String> keys =
                Stream.of(SiteLink.DEFINITIONS + site, SiteDirectory.LINKS + site, SiteLink.REPORTS + site);
        store.keys.delete(Stream.concat(keys, copies(site).stream()).toArray(String[]::new));
    }

    List<String> copies(String site) {
        return store.keys.keys(SiteCopy.prefix(site));
    }

    void setCut(String site, boolean isCut) {
        var unused = isCut ? cut.add(site) : cut.remove(site);
        nodes.forEach(Node::applyCuts);
    }

    /** Returns the lease of the instance; 0 if the store refuses it. */
    long set(String service, String id, Status status, String... tags) {
        return set(service, id, status, false, tags);
    }

    long set(String service, String id, Status status, boolean portOpen, String... tags) {
        ServiceInstance instance = ServiceInstance.builder(service, id, new AgentIdentity(name + "-" + id, 1))
                .address(id + "." + service + "." + name, 80)
                .status(status)
                .tags(List.of(tags))
                .details(InstanceDetails.NONE
                        .withLiveness(new Liveness(speaks, portOpen, handedOver.contains(id)))
                        .withAttributes(ServiceAttributes.NONE.withSeenAs(guessed.contains(id) ? "10.0.0.9" : "")))
                .build();
        KeyValue.Grant lease = store.keys.grant(1_000_000).result();
        if (lease == null) {
            return 0;
        }
        store.granted(lease.leaseId(), lease.ttlSeconds());
        Put put = new Put(
                InstanceRecord.instanceKey(service, id),
                InstanceRecord.encode(instance).encode(),
                lease.leaseId());
        var unused = store.keys.txn(List.of(), List.of(put), List.of());
        return lease.leaseId();
    }

    void failover(String key, int below, List<String> sites, String... tags) {
        Failover rule = new Failover(sites, below, Duration.ofSeconds(30), List.of(tags));
        store.keys.put(key, ServiceRules.NONE.withFailover(rule, "").encode().encode());
    }
}
