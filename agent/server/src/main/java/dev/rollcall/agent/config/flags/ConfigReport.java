package dev.rollcall.agent.config.flags;

import java.util.EnumSet;
import java.util.Set;

/** Describes the flags that were set, without secrets, for support bundles. */
final class ConfigReport {
    /** Operators put passwords and tokens into these. Passwords of users and private keys are in files. */
    private static final Set<Flag> HIDDEN = EnumSet.of(
            Flag.INITIAL_CLUSTER_TOKEN,
            Flag.DISCOVERY_TOKEN,
            Flag.DISCOVERY_USER,
            Flag.DISCOVERY_PASSWORD,
            Flag.CHECK,
            Flag.CHECK_HEADER,
            Flag.SERVICE_META);

    private ConfigReport() {}

    /** Returns one line for each flag: how it was set, and its value. */
    static String of(Settings settings) {
        StringBuilder lines = new StringBuilder();
        settings.given().forEach((flag, setting) -> {
            String value = HIDDEN.contains(flag) ? "(hidden)" : String.join(",", setting.values());
            lines.append(setting.origin() + "=" + value + "\n");
        });
        return lines.toString();
    }
}
