package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Compares the other voters in {@code --initial-cluster} with the members in the data directory. The two differ after any change of
 * the members, which is harmless while the directory accounts for a majority of the list: two such directories have a member in common.
 *
 * @param founders the members at the beginning of the log
 */
record ListedPeers(MemberConfig config, List<MemberRow> founders, MemberTable members) {
    /**
     * Refuses a start that would run beside another cluster of the listed voters.
     *
     * @param justRestored whether a restore has created the directory, and no member has started with it
     * @param rivals returns those of some peers that run outside of this cluster
     * @throws StartException if the list contradicts the directory
     */
    void check(boolean justRestored, UnaryOperator<List<HttpUrl>> rivals) {
        Map<String, List<HttpUrl>> listed = config.bootstrap().initialCluster();
        List<String> unknown = listed.entrySet().stream()
                .filter(peer -> !peer.getKey().equals(config.name()) && !isKnown(peer.getKey(), peer.getValue()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        String difference = "--initial-cluster lists " + String.join(", ", unknown) + ", but the cluster in "
                + config.dataDir() + " has only " + ClusterJoin.describe(members.rows());
        if (justRestored && !unknown.isEmpty()) {
            throw new StartException(difference
                    + ": restore again on each voter, with --replace and this --initial-cluster, or start with the"
                    + " --initial-cluster of the restore");
        }
        // Removed members keep no address, so each may be one of the unknown.
        if (unknown.isEmpty() || 2 * (unknown.size() - members.removed().size()) < listed.size()) {
            return;
        }
        List<HttpUrl> running = rivals.apply(unknown.stream()
                .flatMap(name -> listed.getOrDefault(name, List.of()).stream())
                .toList());
        if (!running.isEmpty()) {
            throw new StartException("not starting a second cluster: " + difference + ", and " + running
                    + " runs with another one. Keep the voter that has the right data, and add the others to it with"
                    + " 'rollcall member add' and an empty --data-dir");
        }
    }

    private boolean isKnown(String name, List<HttpUrl> urls) {
        return Stream.concat(founders.stream(), members.rows().stream())
                .anyMatch(row -> row.name().equals(name) || HttpUrl.same(row.peerUrls(), HttpUrl.sorted(urls)));
    }
}
