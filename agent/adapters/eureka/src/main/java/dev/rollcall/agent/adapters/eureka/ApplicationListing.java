package dev.rollcall.agent.adapters.eureka;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The response to a request for all applications, or for their changes.
 *
 * @param version changes with the content, because Python's client skips a delta whose version and hash it has seen last
 * @param hash the number of all instances by status. A client that counts otherwise after a delta reads all applications
 */
record ApplicationListing(long version, String hash, List<Application> applications) {

    /** Leaves out the applications without instances. */
    static ApplicationListing of(long version, List<Application> applications) {
        Map<EurekaStatus, Integer> counts = new EnumMap<>(EurekaStatus.class);
        applications.forEach(
                application -> application.instances().forEach(one -> counts.merge(one.status(), 1, Integer::sum)));
        StringBuilder hash = new StringBuilder();
        counts.forEach(
                (status, count) -> hash.append(status).append('_').append(count).append('_'));
        return new ApplicationListing(
                version,
                hash.toString(),
                applications.stream().filter(one -> !one.instances().isEmpty()).toList());
    }

    /**
     * Returns a delta after which a client reads all applications, because none of its counts is 0.
     *
     * @param changes for the clients that ignore the hash, such as that of Node
     */
    static ApplicationListing reread(long version, List<Application> changes) {
        return new ApplicationListing(version, "UNKNOWN_0_", changes);
    }
}
