package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Passes what Kubernetes has to both directions. Created on its loop, and confined to it except as the listener of the watch. */
final class Sync implements ClusterWatch.Listener, Importer.Source {
    private static final long REPORT_MS = 1_000;
    private static final String UNREADABLE = "may be outdated, because the sync may not read its namespace";

    private final EventLoop loop;
    private final Map<String, Watched> services = new HashMap<>();
    private final Map<String, Claims> claims = new HashMap<>();
    private final String cluster;
    private final Importer importer;
    private final Problems problems;
    private final SyncStatus status;
    private final @Nullable Outbound outbound;
    private String identity = "";

    /** Starts to follow the store. */
    Sync(EventLoop loop, KubernetesClient client, KeyValue store, SyncOptions options) {
        this.loop = loop;
        this.cluster = options.cluster();
        String replica = Objects.requireNonNullElse(System.getenv("HOSTNAME"), "sync");
        this.importer = new Importer(
                loop, store, new Importer.Options(options.cluster(), replica, options.expireAfter()), this);
        this.problems = new Problems(loop, client, services);
        this.status = new SyncStatus(importer, problems, client.getMasterUrl().getHost());
        this.outbound = options.direction() == SyncOptions.Direction.in
                ? null
                : new Outbound(loop, client, store, options, this::mayWrite, problems);
        importer.start();
        loop.vertx().setPeriodic(REPORT_MS, id -> {
            status.logChanges();
            if (mayWrite()) {
                problems.report();
            }
        });
    }

    SyncStatus status() {
        return status;
    }

    Future<Void> close() {
        return importer.close();
    }

    private boolean mayWrite() {
        return importer.isActive() && isCurrent();
    }

    @Override
    public void listed(Map<String, Watched> all, String ofCluster, Set<String> denied) {
        loop.run(() -> {
            Map<String, Watched> changes = new HashMap<>(all);
            services.forEach((key, old) -> {
                KubeService gone = old.service();
                changes.putIfAbsent(key, new Watched(KubeService.absent(gone.namespace(), gone.name()), Map.of()));
            });
            changes.forEach(this::apply);
            identity = ofCluster;
            status.setDenied(denied);
            status.setKubernetesProblem("");
            importer.listed();
        });
    }

    @Override
    public void changed(Map<String, Watched> changes) {
        loop.run(() -> changes.forEach(this::apply));
    }

    @Override
    public void failed(String reason) {
        loop.run(() -> status.setKubernetesProblem(reason));
    }

    private void apply(String key, Watched given) {
        Watched earlier = services.get(key);
        boolean inherits = given.service().keepsInstances()
                && earlier != null
                && earlier.service().registers()
                && earlier.service().uid().equals(given.service().uid());
        Watched watched = inherits
                ? given.asking(Objects.requireNonNull(earlier).service().asked(), cluster)
                : given;
        Watched before = watched.isEmpty() ? services.remove(key) : services.put(key, watched);
        String name = watched.service().asked().label();
        String former = before == null ? "" : before.service().asked().label();
        if (!former.isEmpty() && !former.equals(name)) {
            claims.computeIfPresent(former, (same, others) -> {
                others.remove(key);
                return others.services().isEmpty() ? null : others;
            });
            problems.set(key, Problems.Kind.NotRegistered, "");
            importer.changed(former);
        }
        if (!name.isEmpty()) {
            claims.computeIfAbsent(name, absent -> new Claims()).put(watched);
            importer.changed(name);
        }
        problems.set(key, Problems.Kind.NotSynced, watched.problem());
        if (watched.isEmpty()) {
            problems.set(key, Problems.Kind.SlicesNotWritten, "");
        }
        if (outbound != null) {
            outbound.changed(key, watched);
        }
    }

    @Override
    public boolean isCurrent() {
        return status.hasKubernetes();
    }

    @Override
    public String identity() {
        return identity;
    }

    @Override
    public Set<String> services() {
        return claims.keySet();
    }

    @Override
    public Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored) {
        List<ServiceInstance> known = stored.toList();
        known.forEach(this::recoverAnnotations);
        List<ServiceInstance> wanted = known.stream()
                .filter(one -> status.isDenied(SliceInstances.namespaceOf(one)))
                .map(one -> one.withDetails(one.details().withReason(UNREADABLE)))
                .collect(Collectors.toCollection(ArrayList::new));
        String holder = wanted.isEmpty() ? null : SliceInstances.namespaceOf(wanted.get(0));
        Claims asking = claims.get(service);
        Map<String, String> notes = importer.notes();
        if (asking == null) {
            notes.remove(service);
        } else {
            notes.compute(service, (same, note) -> asking.decide(note == null ? holder : note, known.stream()));
            wanted.addAll(asking.instances());
        }
        return wanted;
    }

    /** If the annotations of a Service are wrong at the start of the sync, its stored instances tell the last valid ones. */
    private void recoverAnnotations(ServiceInstance stored) {
        String key = SliceInstances.serviceOf(stored);
        Watched watched = services.get(key);
        if (watched != null && watched.service().keepsInstances()) {
            String note = importer.notes().get(stored.service());
            List<String> sharedWith = note == null ? List.of() : List.of(note.split(",", -1));
            apply(key, watched.asking(Annotations.of(stored, sharedWith), cluster));
        }
    }

    @Override
    public void written(String service, String problem) {
        Claims asking = claims.getOrDefault(service, new Claims());
        String advice = problem.endsWith("permission denied") ? "; let the user of the sync register that name" : "";
        // An outage of the store is not the problem of each Service.
        boolean refused = !problem.isEmpty() && importer.problem().isEmpty();
        String own = refused ? "cannot write the instances of " + service + ": " + problem + advice : "";
        for (KubeService one : asking.services()) {
            String refusal = asking.refusal(one);
            problems.set(one.key(), Problems.Kind.NotRegistered, refusal.isEmpty() ? own : refusal);
        }
    }

    @Override
    public void electionChanged() {
        if (outbound != null) {
            outbound.reconcileAll();
        }
    }
}
