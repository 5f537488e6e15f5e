package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Flags of etcd that an agent does not implement. Those that only tune or observe etcd are accepted. Those that ask for a
 * feature, a protection or a limit are refused. Names and defaults: etcd v3.4 to v3.7, {@code server/etcdmain/config.go} and
 * {@code server/embed/config.go}.
 */
final class EtcdFlags {
    private static final String ANY = ".*";
    private static final String COMPARE = "remove it, and let 'rollcall doctor' compare the data of the members";
    private static final String LEASES = "remove it; a new leader renews all leases, as by default in etcd";

    /**
     * A flag of etcd that an agent does not implement.
     *
     * @param name name without dashes
     * @param bool whether the flag takes no separate value
     * @param accepted regular expression for the values that change no result
     * @param step what to do about any other value; null if there is no such value
     */
    record UnsupportedFlag(
            String name,
            boolean bool,
            String accepted,
            @Nullable String step) {
        /** Refuses a value that asks for something that an agent does not do. */
        void check(String origin, String value) throws ConfigException {
            if (value.isBlank()) {
                return;
            }
            Settings.Setting setting = new Settings.Setting(List.of(value), origin);
            String read = bool ? setting.parse(value, Values::bool).toString() : value.strip();
            if (step != null && !read.matches(accepted)) {
                throw new ConfigException(origin + " is not supported: " + step);
            }
        }
    }

    /** Former names of flags that an agent implements. */
    static final Map<String, Flag> RENAMED = Map.of(
            "log-output", Flag.LOG_OUTPUTS,
            "experimental-max-learners", Flag.MAX_LEARNERS,
            "experimental-snapshot-catchup-entries", Flag.SNAPSHOT_CATCHUP_ENTRIES,
            "experimental-snapshot-catch-up-entries", Flag.SNAPSHOT_CATCHUP_ENTRIES,
            "experimental-watch-progress-notify-interval", Flag.WATCH_PROGRESS_NOTIFY_INTERVAL,
            "experimental-peer-skip-client-san-verification", Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION);

    private static final Map<String, UnsupportedFlag> BY_NAME = new TreeMap<>();

    static {
        // Storage. An agent always stops when it finds a damaged file.
        accept(
                false,
                "max-snapshots max-wals backend-bbolt-freelist-type backend-batch-interval backend-batch-limit"
                        + " compact-hash-check-time compaction-batch-limit compaction-sleep-interval"
                        + " downgrade-check-time bootstrap-defrag-threshold-megabytes v2-deprecation"
                        + " experimental-backend-bbolt-freelist-type"
                        + " experimental-compact-hash-check-time experimental-compaction-batch-limit"
                        + " experimental-compaction-sleep-interval experimental-downgrade-check-time"
                        + " experimental-bootstrap-defrag-threshold-megabytes");
        accept(
                true,
                "unsafe-no-fsync experimental-initial-corrupt-check"
                        + " experimental-txn-mode-write-with-shared-buffer experimental-stop-grpc-service-on-defrag"
                        + " stop-grpc-service-on-defrag");
        // Connections and elections.
        accept(false, "raft-read-timeout raft-write-timeout");
        accept(true, "socket-reuse-port socket-reuse-address pre-vote initial-election-tick-advance");
        // Logs, metrics and traces.
        accept(
                false,
                "logger metrics log-package-levels warning-apply-duration"
                        + " warning-unary-request-duration distributed-tracing-address distributed-tracing-service-name"
                        + " distributed-tracing-instance-id distributed-tracing-sampling-rate"
                        + " experimental-warning-apply-duration experimental-warning-unary-request-duration"
                        + " experimental-distributed-tracing-address experimental-distributed-tracing-service-name"
                        + " experimental-distributed-tracing-instance-id experimental-distributed-tracing-sampling-rate");
        accept(true, "enable-pprof debug enable-distributed-tracing experimental-enable-distributed-tracing");
        // Timeouts of discovery, and options of the v2 proxy and log rotation.
        accept(
                false,
                "discovery-fallback discovery-dial-timeout"
                        + " discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout proxy-failure-wait"
                        + " proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout"
                        + " log-rotation-config-json");

        add(
                false,
                "discovery discovery-srv discovery-srv-name discovery-proxy",
                "",
                "use --initial-cluster or --discovery-endpoints");
        add(false, "ca-file", "", "use --trusted-ca-file");
        add(false, "peer-ca-file", "", "use --peer-trusted-ca-file");
        add(false, "proxy", "off", "use --join for an agent that forwards requests");
        add(false, "wal-dir", "", "remove it; the log is in --data-dir");
        add(false, "cors", "\\*", "remove it; web pages of other origins are always refused");
        add(true, "enable-v2", "false", "remove it, and use the v3 API");
        add(false, "experimental-enable-v2v3", "", "remove it, and use the v3 API");
        add(true, "enable-grpc-gateway", "true", "remove it; /v3 is always served, with the permissions of gRPC");
        add(true, "enable-log-rotation", "false", "remove it, and use logrotate");
        add(true, "memory-mlock experimental-memory-mlock", "false", "remove it, and turn off swap for the agent");
        add(false, "corrupt-check-time experimental-corrupt-check-time", "[0hms]+", COMPARE);
        add(true, "experimental-compact-hash-check-enabled", "false", COMPARE);
        add(true, "experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist", "false", LEASES);
        add(
                false,
                "feature-gates",
                "(?i)(?!.*(CompactHashCheck|LeaseCheckpoint\\w*)\\s*=\\s*[t1]).*",
                "remove its gates CompactHashCheck, LeaseCheckpoint and LeaseCheckpointPersist");
    }

    private EtcdFlags() {}

    /** The flag with this name, without dashes; null if it is not one of these. */
    static @Nullable UnsupportedFlag named(String name) {
        return BY_NAME.get(name);
    }

    /** All flags in the order of their names, used to find their environment variables. */
    static Iterable<UnsupportedFlag> all() {
        return List.copyOf(BY_NAME.values());
    }

    private static void accept(boolean bool, String names) {
        add(bool, names, ANY, null);
    }

    private static void add(boolean bool, String names, String accepted, @Nullable String step) {
        for (String name : names.split(" ", -1)) {
            BY_NAME.put(name, new UnsupportedFlag(name, bool, accepted, step));
        }
    }
}
