package dev.rollcall.agent.store.membership;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.SqliteLog;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The id of a store. Unlike the cluster id, it differs between two foundings with the same flags and between two restores
 * of the same snapshot, and {@code --force-new-cluster} changes it.
 *
 * <p>It is computed from the random ids of the initial members' data directories. Each member stores them at its first
 * handshakes, or copies them when it joins, so that all agree without a log entry. Thread-safe.
 */
public final class StoreIdentity {
    /** No member has this id. Its directory id replaces those of the initial members. */
    private static final long FORCED = 0;

    private final MemberFiles files;
    private final boolean founded;
    private volatile long known;

    /** @param token {@code --initial-cluster-token} */
    public StoreIdentity(MemberFiles files, String token) {
        this.files = files;
        this.founded = !files.directories().containsKey(FORCED)
                && files.log().initialMembers().stream()
                        .anyMatch(row -> row.id() == ClusterIdentity.memberId(row.peerUrls(), token));
    }

    /** Gives the store another id. Before the log is started. */
    static void renew(SqliteLog log) {
        log.bindBeforeStart(FORCED, UUID.randomUUID());
    }

    /** Returns the id; 0 while an initial member has never connected. */
    public long id() {
        if (known == 0) {
            known = compute(files.directories());
        }
        return known;
    }

    /** Whether the store began empty. A restore computes the ids of the initial members from the snapshot too. */
    public boolean isFounded() {
        return founded;
    }

    private long compute(Map<Long, UUID> directories) {
        List<Long> members = directories.containsKey(FORCED)
                ? List.of(FORCED)
                : files.log().initialMembers().stream().map(MemberRow::id).toList();
        long id = 0;
        for (long member : members) {
            UUID directory = directories.get(member);
            if (directory == null) {
                return 0;
            }
            id ^= directory.getMostSignificantBits() ^ directory.getLeastSignificantBits();
        }
        return id;
    }
}
