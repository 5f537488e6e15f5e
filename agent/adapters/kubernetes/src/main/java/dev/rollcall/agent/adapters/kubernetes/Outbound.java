package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.history.EarlierLosses;
import dev.rollcall.registry.core.history.HistoryReader;
import dev.rollcall.registry.core.imports.ReconcileQueue;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the Services that name a target their slices. Each replica follows the targets; the elected one writes. Confined to its loop. */
final class Outbound {
    private static final Logger LOG = LoggerFactory.getLogger(Outbound.class);
    private static final long REFRESH_MS = 10_000;

    private final EventLoop loop;
    private final KubernetesClient client;
    private final StandaloneTable table;
    private final HistoryReader history;
    private final SyncOptions options;
    private final BooleanSupplier mayWrite;
    private final Problems problems;
    private final HostResolver resolver;
    private final ReconcileQueue queue;
    private final Map<String, Followed> services = new HashMap<>();

    Outbound(
            EventLoop loop,
            KubernetesClient client,
            KeyValue store,
            SyncOptions options,
            BooleanSupplier mayWrite,
            Problems problems) {
        this.loop = loop;
        this.client = client;
        this.history = new HistoryReader(loop, store);
        this.table = new StandaloneTable(
                Protection.ON,
                new VertxEventLoop(loop.vertx()),
                store,
                on -> new Probes(on, HostResolver.ofSuspects(on.vertx())::resolve));
        table.holdOnly(Set.of());
        table.start();
        this.options = options;
        this.mayWrite = mayWrite;
        this.problems = problems;
        this.resolver = HostResolver.ofEndpoints(loop.vertx());
        this.queue = new ReconcileQueue(
                loop, this::reconcile, (key, problem) -> problems.set(key, Problems.Kind.SlicesNotWritten, problem));
        loop.vertx().setPeriodic(REFRESH_MS, id -> services.values().forEach(followed -> followed.hosts.refresh()));
    }

    void changed(String key, Watched watched) {
        List<Slice> own = watched.slices().values().stream()
                .map(SliceInstances::slice)
                .filter(slice -> slice.manager().equals(options.manager()))
                .toList();
        Followed followed = services.computeIfAbsent(key, absent -> new Followed(watched.service()));
        followed.update(watched.service(), own);
        if (own.isEmpty() && watched.service().asked().target().isEmpty()) {
            services.remove(key);
            problems.set(key, Problems.Kind.InstanceLeftOut, "");
        } else {
            queue.add(key);
        }
    }

    void reconcileAll() {
        services.keySet().forEach(queue::add);
    }

    private Future<?> reconcile(String key) {
        Followed followed = services.get(key);
        if (followed == null || followed.service.kept().contains(SyncOptions.Direction.out)) {
            return Future.succeededFuture();
        }
        List<Target> target = followed.service.asked().target();
        if (target.isEmpty()) {
            return write(followed, List.of());
        }
        if (!table.status().ready().succeeded() || table.status().isOutdated()) {
            return Future.failedFuture(new ReconcileQueue.Outdated());
        }
        List<Target> ordered =
                options.hasUser() ? Targets.ownersFirst(target, table.lookup().directory()) : target;
        if (followed.subscription == null) {
            followed.subscription = Targets.OF_PROCESS.subscribe(
                    ordered, table.lookup()::subscribe, (chosen, view, reset) -> queue.add(key));
        }
        return Targets.find(ordered, table.lookup()::find)
                .compose(found -> target.equals(followed.service.asked().target())
                        ? plan(followed, found)
                        : Future.succeededFuture());
    }

    private Future<?> plan(Followed followed, Targets.Resolved found) {
        if (found.whole().isLeftOut()) {
            return Future.failedFuture("the sync has no room for the instances of the target: give it more memory");
        }
        if (!followed.restored && found.whole().view().endpoints().isEmpty() && !followed.slices.isEmpty()) {
            return restoreLosses(followed);
        }
        followed.restored = true;
        ServiceView all = found.view();
        // A cluster at another site may have the name of this one.
        ServiceView view = all.with(all.instances().stream()
                .filter(one -> !one.site().isEmpty()
                        || !one.details().imported()
                        || !one.agent().id().equals(options.cluster()))
                .toList());
        followed.hosts.follow(
                view.instances().stream().map(ServiceInstance::address).toList());

        SlicePlan plan =
                new SlicePlan(followed.service, view, !found.target().port().isEmpty(), followed.addresses());
        if (!followed.hosts.isPending()) {
            String problem = view.instances().isEmpty()
                    ? "the target has no instance outside this cluster: compare " + Annotations.TARGET
                            + " with 'rollcall services'"
                    : plan.problem();
            problems.set(followed.service.key(), Problems.Kind.InstanceLeftOut, problem);
        }
        return write(followed, plan.slices(options.manager()));
    }

    /** As an agent does at its start, so that a restart during a mass loss does not empty the slices. */
    private Future<?> restoreLosses(Followed followed) {
        List<Future<Void>> reads = followed.service.asked().target().stream()
                .map(one -> new EarlierLosses(history, table.all(), table.suspects()).restoreService(one.service()))
                .toList();
        return loop.timed(Future.all(reads)).onComplete(read -> {
            followed.restored =
                    read.succeeded() || (read.cause() instanceof KeyValueException refused && refused.isDenied());
            if (followed.restored) {
                queue.add(followed.service.key());
            }
        });
    }

    /** Creates first and deletes last, so that an endpoint that moves is always in some slice. */
    private Future<?> write(Followed followed, List<Slice> wanted) {
        KubeService service = followed.service;
        var api = client.discovery().v1().endpointSlices().inNamespace(service.namespace());
        Map<String, Slice> unwanted = followed.slices.stream().collect(Collectors.toMap(Slice::name, slice -> slice));
        List<Runnable> calls = new ArrayList<>();
        for (Slice slice : wanted) {
            Slice stored = unwanted.remove(slice.name());
            if (stored == null) {
                calls.add(0, () -> api.resource(slice.encode(service, null)).create());
            } else if (!stored.ports().equals(slice.ports())
                    || !stored.members().equals(slice.members())) {
                calls.add(() -> api.resource(slice.encode(service, stored)).update());
            }
        }
        unwanted.values()
                .forEach(slice -> calls.add(() -> api.withName(slice.name()).delete()));
        return calls.isEmpty() || !mayWrite.getAsBoolean()
                ? Future.succeededFuture()
                : loop.vertx().executeBlocking(Executors.callable(() -> runAll(calls)), false);
    }

    /** A slice that is refused, for example by a quota, must not keep a dead instance in another. */
    private static void runAll(List<Runnable> calls) {
        RuntimeException failure = null;
        for (Runnable call : calls) {
            try {
                call.run();
            } catch (KubernetesClientException refused) {
                failure = refused.getCode() == 404 || refused.getCode() == 409
                        ? new ReconcileQueue.Outdated()
                        : new IllegalStateException(KubeClients.reason(refused));
                if (refused.getCode() != 403 && refused.getCode() != 422) {
                    break;
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private final class Followed {
        final ResolvedHosts hosts;
        KubeService service;
        List<Slice> slices = List.of();

        @Nullable
        TableSubscription subscription;

        /** Whether the table has looked for instances that were lost before the sync followed the target. */
        boolean restored;

        Followed(KubeService service) {
            this.service = service;
            this.hosts = new ResolvedHosts(
                    warning -> LOG.warn("Service {}: {}", service.key(), warning),
                    resolver::resolveName,
                    () -> queue.add(service.key()));
        }

        /** After a restart, a name keeps the address of its slice until a lookup succeeds. */
        Function<String, @Nullable InetAddress> addresses() {
            Map<String, String> earlier = new HashMap<>();
            slices.forEach(slice -> slice.members().forEach(one -> earlier.put(one.hostname(), one.address())));
            return name -> {
                String known = earlier.get(Labels.of(name));
                InetAddress current = hosts.addressOf(name);
                return current == null && known != null ? ResolvedHosts.literal(known) : current;
            };
        }

        void update(KubeService next, List<Slice> own) {
            if (subscription != null
                    && !next.asked().target().equals(service.asked().target())) {
                subscription.close();
                subscription = null;
                restored = false;
            }
            service = next;
            slices = own;
        }
    }
}
