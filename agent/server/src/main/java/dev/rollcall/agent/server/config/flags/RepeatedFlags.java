package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.Values;
import java.util.ArrayList;
import java.util.List;

/** Combines the values of a flag that is given more than once. */
final class RepeatedFlags {
    private RepeatedFlags() {}

    /**
     * Returns the setting that results from both. Lists are joined, and a later number, name or switch overrides an earlier one.
     *
     * @throws ConfigException if the operator may expect both values to apply, and only one can
     */
    static Settings.Setting combine(Flag flag, Settings.Setting first, Settings.Setting next) throws ConfigException {
        List<String> values = new ArrayList<>();
        boolean both = !first.value().isBlank() && !next.value().isBlank();
        if (flag.repeated()) {
            values.addAll(first.values());
            values.addAll(next.values());
        } else if (both && flag.list()) {
            values.add(String.join(",", union(flag, first, next)));
        } else if (both && !first.value().equals(next.value()) && mayMeanBoth(flag)) {
            throw new ConfigException(next.origin() + " is repeated, but takes one value: " + remedy(flag));
        } else {
            values.add(next.value());
        }
        return new Settings.Setting(List.copyOf(values), next.origin());
    }

    private static boolean mayMeanBoth(Flag flag) {
        return flag == Flag.SERVICE
                || flag.placeholder().startsWith("FILE")
                || flag.placeholder().endsWith(",..");
    }

    private static String remedy(Flag flag) {
        return switch (flag) {
            case SERVICE -> "for several services, use --services-file";
            case SERVICES_FILE -> "put the files into one directory, and name that";
            default -> flag.placeholder().endsWith(",..") ? "join the values with commas" : "remove the others";
        };
    }

    private static List<String> union(Flag flag, Settings.Setting first, Settings.Setting next) {
        List<String> added = Values.list(next.value());
        List<String> all = new ArrayList<>(Values.list(first.value()));
        all.removeIf(earlier -> added.stream().anyMatch(later -> replaces(flag, later, earlier)));
        added.stream().filter(later -> !all.contains(later)).forEach(all::add);
        return all;
    }

    /** Whether a later address overrides an earlier one, such as the default of a wrapper script, because they overlap. */
    private static boolean replaces(Flag flag, String later, String earlier) {
        if (later.equals(earlier) || !(flag == Flag.DNS_LISTEN || flag.flag().endsWith("-urls"))) {
            return false;
        }
        String scheme = flag == Flag.DNS_LISTEN ? "http://" : "";
        try {
            HttpUrl one = HttpUrl.parse(scheme + later);
            HttpUrl other = HttpUrl.parse(scheme + earlier);
            boolean sameFamily = one.host().contains(":") == other.host().contains(":");
            return one.port() == other.port()
                    && (one.isSameAddress(other) || (sameFamily && (one.wildcard() || other.wildcard())));
        } catch (ConfigException e) {
            return false; // a unix socket, or an error that the parser of the flag reports
        }
    }
}
