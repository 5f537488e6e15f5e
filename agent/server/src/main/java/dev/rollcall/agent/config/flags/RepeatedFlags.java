package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.base.Values;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Combines the values of a flag that is given more than once, and warns of values that do not count. */
final class RepeatedFlags {
    static final String ONLY_LAST = " is repeated, and only its last value counts: remove the others";

    private RepeatedFlags() {}

    /** Returns the setting that results from both. */
    static Settings.Setting combine(
            Flag flag, Settings.Setting first, Settings.Setting next, Collection<String> warnings) {
        List<String> values = new ArrayList<>();
        if (flag.repeated()) {
            values.addAll(first.values());
            values.addAll(next.values());
            if (flag == Flag.CHECK) {
                warnings.add(next.origin() + " is repeated, and all of its checks have to pass:"
                        + " to run only the last one, remove the others");
            }
        } else if (flag.list() && !next.value().isBlank()) {
            values.add(String.join(",", union(flag, first, next, warnings)));
        } else {
            values.add(next.value());
            if (!first.value().equals(next.value())) {
                warnings.add(next.origin() + ONLY_LAST + (flag == Flag.SERVICE ? ", or use --services-file" : ""));
            }
        }
        return new Settings.Setting(List.copyOf(values), next.origin(), true);
    }

    private static List<String> union(
            Flag flag, Settings.Setting first, Settings.Setting next, Collection<String> warnings) {
        List<String> added = Values.list(next.value());
        List<String> all = new ArrayList<>();
        for (String earlier : Values.list(first.value())) {
            if (added.stream().anyMatch(later -> replaces(flag, later, earlier))) {
                warnings.add(next.origin() + " is repeated: " + earlier + " is ignored because of a later address");
            } else {
                all.add(earlier);
            }
        }
        if (flag.etcd() && !added.containsAll(all)) {
            warnings.add(next.origin() + " is repeated, and all of its values count:"
                    + " to use only the last one, as etcd does, remove the others");
        }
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
