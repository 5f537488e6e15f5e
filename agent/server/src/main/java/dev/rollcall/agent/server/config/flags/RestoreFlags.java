package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The agent flags of {@code snapshot restore}. It opens no port, so https URLs need no certificates.
 *
 * @param name name of the member
 * @param bootstrap the new cluster
 * @param membersGiven whether the flags list its members
 */
public record RestoreFlags(String name, Path dataDir, MemberConfig.Bootstrap bootstrap, boolean membersGiven) {
    /** Parses the flags with the checks of a first start. */
    public static RestoreFlags read(List<String> flags) throws ConfigException {
        Settings settings = Settings.read(flags, Map.of());
        String name = settings.value(Flag.NAME, "default", text -> text);
        Path dataDir = Path.of(settings.value(Flag.DATA_DIR, name + ".rollcall", text -> text));
        return new RestoreFlags(
                name, dataDir, ClusterFlags.readNew(settings, name), settings.has(Flag.INITIAL_CLUSTER));
    }
}
