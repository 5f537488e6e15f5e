package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.storage.sqlite.DataDirectory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a voter return with the flags of its first start after its disk was lost. Its votes and its log are lost too,
 * so it must not continue as the same member. It rejoins as a new one, as {@link FirstStart} decides.
 */
public final class LostDisk {
    private static final Logger log = LoggerFactory.getLogger(LostDisk.class);

    private LostDisk() {}

    /** Whether the cluster may replace this member: {@code --voters} is set, and {@code --initial-cluster} names others. */
    public static boolean isReplaceable(MemberConfig config) {
        return !config.automatic()
                && config.voters().count() > 0
                && config.bootstrap().initialCluster().size() > 1;
    }

    /** Moves the files of a removed member away, so that the next start joins the cluster as a new one. */
    public static void prepareRejoin(MemberConfig config) {
        if (isReplaceable(config)) {
            DataDirectory.setAside(config.dataDir());
            log.warn(
                    "the next start joins the cluster as a new member; the files of the removed one are in {}/removed"
                            + " and can be deleted",
                    config.dataDir());
        }
    }
}
