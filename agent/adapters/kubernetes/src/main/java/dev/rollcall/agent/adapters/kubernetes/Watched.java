package dev.rollcall.agent.adapters.kubernetes;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A Service with the slices that concern the sync: all if it is registered, and otherwise those that the sync has written.
 *
 * @param slices by name; never changed
 */
record Watched(KubeService service, Map<String, SliceInstances> slices) {
    /** Whether the sync has nothing to do with it. */
    boolean isEmpty() {
        return slices.isEmpty()
                && service.asked().equals(Annotations.NONE)
                && service.problem().isEmpty();
    }

    /** Returns the Service as if it had other annotations. */
    Watched asking(Annotations other, String cluster) {
        KubeService changed = service.asking(other);
        Map<String, SliceInstances> read = new TreeMap<>(slices);
        read.replaceAll((name, held) -> SliceInstances.of(held.slice(), changed, cluster));
        return new Watched(changed, read);
    }

    String problem() {
        Stream<String> ofSlices = slices.values().stream().map(SliceInstances::problem);
        Stream<String> all = Stream.concat(Stream.of(service.problem()), ofSlices);
        return all.filter(text -> !text.isEmpty()).findFirst().orElse("");
    }
}
