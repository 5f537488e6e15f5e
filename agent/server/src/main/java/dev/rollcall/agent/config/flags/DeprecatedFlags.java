package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.base.Values;
import dev.rollcall.agent.config.UnixSocketUrl;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Settings that cannot be followed, but with which release 8a8d120 starts. That release ignores several flags of etcd that an
 * agent implements. Their unusable values cause a warning instead of an error, so that its command lines keep working.
 */
final class DeprecatedFlags {
    /** Flags whose empty value means the default, although etcd refuses it. */
    private static final Set<Flag> MAY_BE_EMPTY = EnumSet.of(
            Flag.AUTH_TOKEN,
            Flag.AUTH_TOKEN_TTL,
            Flag.AUTO_TLS,
            Flag.BCRYPT_COST,
            Flag.CLIENT_CERT_AUTH,
            Flag.DISCOVERY_ENDPOINTS,
            Flag.DISCOVERY_TOKEN,
            Flag.FORCE_NEW_CLUSTER,
            Flag.GRPC_KEEPALIVE_INTERVAL,
            Flag.GRPC_KEEPALIVE_MIN_TIME,
            Flag.GRPC_KEEPALIVE_TIMEOUT,
            Flag.LOG_OUTPUTS,
            Flag.PEER_AUTO_TLS,
            Flag.PEER_CLIENT_CERT_AUTH,
            Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION,
            Flag.SELF_SIGNED_CERT_VALIDITY,
            Flag.STRICT_RECONFIG_CHECK);

    /** Voter flags that a client agent ignores if they have this value, which requests nothing. */
    private static final Map<Flag, String> DEFAULTS =
            Map.of(Flag.AUTH_TOKEN, "simple", Flag.AUTH_TOKEN_TTL, "300", Flag.BCRYPT_COST, "10");

    private static final String JOURNAL = "systemd/journal";

    private DeprecatedFlags() {}

    /** Removes or replaces the values that cannot be followed, with a warning for each. */
    static void replaceValues(Map<Flag, Settings.Setting> given, List<String> warnings) {
        for (Flag flag : List.copyOf(given.keySet())) {
            Settings.Setting setting = given.get(flag);
            String reason = setting == null ? null : whyIgnored(flag, setting, given);
            if (setting != null && reason != null) {
                given.remove(flag);
                warnings.add(setting.origin() + " is ignored: " + reason);
            }
        }
        Settings.Setting outputs = given.get(Flag.LOG_OUTPUTS);
        if (outputs != null && Values.list(outputs.value()).contains(JOURNAL)) {
            List<String> replaced = new ArrayList<>(Values.list(outputs.value()));
            replaced.replaceAll(output -> output.equals(JOURNAL) ? "stderr" : output);
            List<String> values = List.of(String.join(",", replaced));
            given.put(Flag.LOG_OUTPUTS, new Settings.Setting(values, outputs.origin(), outputs.onStartLine()));
            warnings.add(outputs.origin() + ": " + JOURNAL
                    + " means stderr, which systemd sends to the journal: write stderr instead");
        }
    }

    private static @Nullable String whyIgnored(Flag flag, Settings.Setting setting, Map<Flag, Settings.Setting> given) {
        String value = setting.value().strip();
        if (value.isEmpty()) {
            boolean tolerated = MAY_BE_EMPTY.contains(flag) || isExperimental(setting);
            return tolerated ? "it is empty; set a value or remove it" : null;
        }
        return switch (flag) {
            case GRPC_KEEPALIVE_INTERVAL, GRPC_KEEPALIVE_MIN_TIME, GRPC_KEEPALIVE_TIMEOUT ->
                value.startsWith("-") && GoDuration.parse(value.substring(1)) != null
                        ? "it is negative, so the default applies; write 0 or more"
                        : null;
            case WATCH_PROGRESS_NOTIFY_INTERVAL -> {
                Duration interval = GoDuration.parse(value);
                boolean tooShort = interval != null && interval.compareTo(ConfigLoader.MIN_PROGRESS_INTERVAL) < 0;
                yield tooShort && isExperimental(setting)
                        ? "it is below 100ms, so the default applies; use --" + flag.flag() + " with at least 100ms"
                        : null;
            }
            case SELF_SIGNED_CERT_VALIDITY -> {
                boolean outOfRange = value.matches("\\d+") && !value.matches("0*([1-9]\\d?|100)");
                boolean used = given.containsKey(Flag.AUTO_TLS) || given.containsKey(Flag.PEER_AUTO_TLS);
                yield outOfRange && !used ? "it has no effect without --auto-tls or --peer-auto-tls; remove it" : null;
            }
            case LISTEN_CLIENT_HTTP_URLS, LISTEN_METRICS_URLS ->
                Values.list(value).stream().anyMatch(UnixSocketUrl::isUnix)
                        ? "only --listen-client-urls takes unix sockets; use http://host:port"
                        : null;
            default -> null;
        };
    }

    /** Whether a client agent ignores this voter flag instead of refusing it. */
    static boolean isIgnoredOnClient(Flag flag, Settings.Setting setting) {
        return switch (flag) {
            case FORCE_NEW_CLUSTER, STRICT_RECONFIG_CHECK -> true;
            case SNAPSHOT_CATCHUP_ENTRIES, WATCH_PROGRESS_NOTIFY_INTERVAL -> isExperimental(setting);
            case PEER_AUTO_TLS, PEER_CLIENT_CERT_AUTH, PEER_SKIP_CLIENT_SAN_VERIFICATION ->
                Values.isFalse(setting.value());
            default -> setting.value().equals(DEFAULTS.get(flag));
        };
    }

    /** Whether the flag was set by its name in etcd 3.5, see {@link EtcdFlags#RENAMED}. */
    private static boolean isExperimental(Settings.Setting setting) {
        return setting.origin().matches("(--|.*: )experimental-[a-z-]+|[A-Z]+_EXPERIMENTAL_[A-Z_]+");
    }
}
