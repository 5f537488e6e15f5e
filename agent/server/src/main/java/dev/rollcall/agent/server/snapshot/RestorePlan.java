package dev.rollcall.agent.server.snapshot;

import dev.rollcall.agent.server.config.flags.RestoreFlags;
import dev.rollcall.agent.store.membership.InitialCluster;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.auth.RestoredTrust;
import dev.rollcall.storage.etcd.EtcdSnapshot;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.sqlite.RevisionBump;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Chooses the cluster and the revision of a restore. Members that get different results refuse each other. */
record RestorePlan(RestoreFlags member, SavedSnapshot snapshot, Bump bump, Consumer<String> notes)
        implements SavedSnapshot.Planner {
    /**
     * The flags that change the revision.
     *
     * @param amount null for the default
     * @param compacted whether the default applies to every snapshot
     */
    record Bump(@Nullable Long amount, boolean compacted) {}

    @Override
    public SavedSnapshot.Restore plan(SavedSnapshot.Found found) throws IOException {
        RestoredTrust trust =
                RestoredTrust.of(found.auth(), found.replacedAuth(), member.name(), System.currentTimeMillis());
        if (!trust.rows().isEmpty()) {
            checkSecure(trust, found);
        } else if (found.members() > 1 && !member.membersGiven()) {
            throw new IOException("the cluster had " + found.members()
                    + " members, and each would become a cluster of its own: add the --initial-cluster with which the"
                    + " voters start, or --initial-cluster " + member.name() + "="
                    + member.bootstrap().initialAdvertisePeerUrls().get(0) + " for a cluster of one");
        } else if (!isMigration(found) && found.auth().stream().anyMatch(row -> row.kind() == AuthRow.Kind.USER)) {
            notes.accept("users, passwords, tokens and grants are those of the snapshot: repeat the later revocations");
        }
        long amount = amount(found);
        InitialCluster cluster = InitialCluster.restored(member.name(), member.bootstrap(), snapshot.hash(), amount);
        return new SavedSnapshot.Restore(cluster.identity(), cluster.members(), amount, trust.rows());
    }

    private void checkSecure(RestoredTrust trust, SavedSnapshot.Found found) throws IOException {
        MemberConfig.Bootstrap cluster = member.bootstrap();
        if (cluster.initialCluster().size() > 1
                || !cluster.initialAdvertisePeerUrls().stream().allMatch(HttpUrl::tls)) {
            throw new IOException(
                    "a secure cluster is restored on one voter, with an https peer URL, and the others join it: remove"
                            + " --initial-cluster");
        }
        notes.accept("start this voter with --init; all invitations are void");
        if (found.members() > 1) {
            notes.accept("keep the other voters stopped, and start each with a new 'rollcall invite --voter'");
        }
        notes.accept(
                trust.keepsNewer()
                        ? "the revocations, authorities and audit records of the replaced store are kept"
                        : "revocations and rotations since the snapshot are lost: revoke those hosts, operators, tokens and grants again. After a"
                                + " lost rotation, each host needs a new invitation");
    }

    private long amount(SavedSnapshot.Found found) throws IOException {
        long enough = RevisionBump.above(found.revision(), found.replacedRevision());
        Long given = bump.amount();
        if (given == null) {
            return bump.compacted() || !isMigration(found) ? enough : 0;
        }
        if (given > 0 && found.revision() + given <= found.replacedRevision()) {
            throw new IOException("--bump-revision " + given + " stays below revision " + found.replacedRevision()
                    + " of the store in " + member.dataDir() + ", so watchers would miss changes: use --bump-revision "
                    + enough + " on all members");
        }
        return given;
    }

    /** A move from etcd loses no write, so its watches continue. A file without a hash can lack the last writes. */
    private boolean isMigration(SavedSnapshot.Found found) {
        EtcdSnapshot etcd = snapshot.etcd();
        return etcd != null && etcd.hasHash() && found.replacedRevision() == 0;
    }
}
