package dev.rollcall.agent.adapters.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceSpec;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What the sync needs of a Service.
 *
 * @param created a time whose text sorts by age
 * @param families its IP families, the primary one first
 * @param ports with their numeric target ports, or 0
 * @param problem what is wrong with its annotations; empty if nothing is
 * @param kept the directions in which the work of an earlier sync stays, because this one has seen no valid annotations
 */
record KubeService(
        String namespace,
        String name,
        String uid,
        String created,
        List<String> families,
        List<String> clusterIps,
        List<Slice.Port> ports,
        Annotations asked,
        String problem,
        Set<SyncOptions.Direction> kept) {

    /** Stands for a Service that does not exist. */
    static KubeService absent(String namespace, String name) {
        return new KubeService(
                namespace, name, "", "", List.of(), List.of(), List.of(), Annotations.NONE, "", Set.of());
    }

    /** Returns a new version of this Service. A wrong annotation leaves the last valid ones in effect, so that a typo costs no traffic. */
    KubeService updated(Service service, SyncOptions.Direction direction) {
        ObjectMeta meta = service.getMetadata();
        Annotations valid = meta.getUid().equals(uid) ? asked : Annotations.NONE;
        String wrong = Annotations.ignored(meta);
        boolean unreadable = Annotations.isMisspelt(meta);
        try {
            valid = unreadable ? valid : Annotations.of(service, direction);
        } catch (IllegalArgumentException invalid) {
            unreadable = true;
            wrong = String.valueOf(invalid.getMessage());
        }
        ServiceSpec spec = service.getSpec();
        Set<SyncOptions.Direction> directions = EnumSet.noneOf(SyncOptions.Direction.class);
        if (unreadable && valid.equals(Annotations.NONE)) {
            directions.addAll(
                    direction == SyncOptions.Direction.both
                            ? Set.of(SyncOptions.Direction.in, SyncOptions.Direction.out)
                            : Set.of(direction));
        }
        // The garbage collector is deleting its slices, or Kubernetes fills them itself.
        if (meta.getDeletionTimestamp() != null || !spec.getSelector().isEmpty()) {
            valid = valid.target().isEmpty() ? valid : Annotations.NONE;
            directions.remove(SyncOptions.Direction.out);
        }
        List<Slice.Port> all = spec.getPorts().stream().map(Slice.Port::of).toList();
        String since = meta.getCreationTimestamp();
        return new KubeService(
                namespace,
                name,
                meta.getUid(),
                since,
                spec.getIpFamilies(),
                spec.getClusterIPs(),
                all,
                valid,
                wrong,
                directions);
    }

    KubeService asking(Annotations other) {
        return new KubeService(namespace, name, uid, created, families, clusterIps, ports, other, problem, Set.of());
    }

    boolean keepsInstances() {
        return kept.contains(SyncOptions.Direction.in);
    }

    /** Whether its endpoints may stand for instances. */
    boolean needsSlices() {
        return registers() || keepsInstances();
    }

    String key() {
        return namespace + "/" + name;
    }

    boolean registers() {
        return !asked.name().isEmpty();
    }

    /** Returns the port that stands for the default port of an instance; none if the Service has no ports. */
    Optional<Slice.Port> defaultPort() {
        return ports.stream()
                .filter(port -> asked.port().isEmpty() || asked.port().equals(port.name()))
                .min(Comparator.comparing(port -> !port.protocol().equals("TCP")));
    }
}
