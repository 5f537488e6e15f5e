package dev.rollcall.agent.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What the sync needs of a Service.
 *
 * @param created a time whose text sorts by age
 * @param families its IP families, the primary one first
 * @param ports with their numeric target ports, or 0
 * @param problem what is wrong with its annotations; empty if nothing is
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
        String problem) {

    /** Stands for a Service that does not exist. */
    static KubeService absent(String namespace, String name) {
        return new KubeService(namespace, name, "", "", List.of(), List.of(), List.of(), Annotations.NONE, "");
    }

    /** Returns a new version of this Service. A wrong annotation leaves the last valid ones in effect, so that a typo costs no traffic. */
    KubeService updated(Service service, SyncOptions.Direction direction) {
        ObjectMeta meta = service.getMetadata();
        Annotations valid = meta.getUid().equals(uid) ? asked : Annotations.NONE;
        String wrong = Annotations.ignored(meta);
        try {
            valid = Annotations.of(service, direction);
        } catch (IllegalArgumentException invalid) {
            wrong = String.valueOf(invalid.getMessage());
        }
        ServiceSpec spec = service.getSpec();
        // The garbage collector is deleting its slices, or Kubernetes fills them itself.
        if (!valid.target().isEmpty()
                && (meta.getDeletionTimestamp() != null || !spec.getSelector().isEmpty())) {
            valid = Annotations.NONE;
        }
        List<Slice.Port> all = spec.getPorts().stream().map(Slice.Port::of).toList();
        String since = meta.getCreationTimestamp();
        return new KubeService(
                namespace, name, meta.getUid(), since, spec.getIpFamilies(), spec.getClusterIPs(), all, valid, wrong);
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
