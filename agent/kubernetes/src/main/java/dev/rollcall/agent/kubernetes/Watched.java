package dev.rollcall.agent.kubernetes;

import java.util.Map;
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

    String problem() {
        Stream<String> ofSlices = slices.values().stream().map(SliceInstances::problem);
        Stream<String> all = Stream.concat(Stream.of(service.problem()), ofSlices);
        return all.filter(text -> !text.isEmpty()).findFirst().orElse("");
    }
}
