package dev.rollcall.agent.config.flags;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Flags of etcd that an agent does not implement. They are ignored with a warning, except those that would make the agent
 * join another cluster or start less secure than requested. A flag that a release has accepted is never refused. Names and defaults: etcd v3.4 to v3.7, {@code server/etcdmain/config.go} and {@code
 * server/embed/config.go}.
 */
final class EtcdFlags {
    private static final String DISCOVERY = "is not supported: use --initial-cluster or --discovery-endpoints";
    private static final String OLD_API = "etcd's v2 API is not served; use the v3 API";

    /**
     * A flag of etcd that an agent does not implement.
     *
     * @param name name without dashes
     * @param bool whether the flag takes no separate value
     * @param harmless values that request what an agent does anyway
     * @param refusal reason to refuse the flag; null if it is ignored
     * @param instead what happens instead of what an ignored flag requests; null if clients and operators notice no difference
     */
    record UnsupportedFlag(
            String name,
            boolean bool,
            Set<String> harmless,
            @Nullable String refusal,
            @Nullable String instead) {}

    /** Former names of flags that an agent implements. */
    static final Map<String, Flag> RENAMED = Map.of(
            "log-output", Flag.LOG_OUTPUTS,
            "experimental-snapshot-catchup-entries", Flag.SNAPSHOT_CATCHUP_ENTRIES,
            "experimental-snapshot-catch-up-entries", Flag.SNAPSHOT_CATCHUP_ENTRIES,
            "experimental-watch-progress-notify-interval", Flag.WATCH_PROGRESS_NOTIFY_INTERVAL,
            "experimental-peer-skip-client-san-verification", Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION);

    /** Flags of etcd 3.3, with their successors. They are accepted with an empty value, and their variables are ignored. */
    static final Map<String, Flag> REPLACED =
            Map.of("ca-file", Flag.TRUSTED_CA_FILE, "peer-ca-file", Flag.PEER_TRUSTED_CA_FILE);

    private static final Map<String, UnsupportedFlag> BY_NAME = new TreeMap<>();

    static {
        // Storage and consistency checks.
        ignore("max-snapshots max-wals backend-bbolt-freelist-type backend-batch-interval backend-batch-limit"
                + " corrupt-check-time compact-hash-check-time compaction-batch-limit compaction-sleep-interval"
                + " downgrade-check-time bootstrap-defrag-threshold-megabytes v2-deprecation feature-gates"
                + " experimental-backend-bbolt-freelist-type experimental-corrupt-check-time"
                + " experimental-compact-hash-check-time experimental-compaction-batch-limit"
                + " experimental-compaction-sleep-interval experimental-downgrade-check-time"
                + " experimental-bootstrap-defrag-threshold-megabytes");
        ignoreBool(
                "false",
                "unsafe-no-fsync memory-mlock experimental-initial-corrupt-check"
                        + " experimental-compact-hash-check-enabled experimental-enable-lease-checkpoint"
                        + " experimental-enable-lease-checkpoint-persist experimental-memory-mlock"
                        + " experimental-txn-mode-write-with-shared-buffer experimental-stop-grpc-service-on-defrag"
                        + " stop-grpc-service-on-defrag");
        // Connections.
        ignore("raft-read-timeout raft-write-timeout cors");
        ignoreBool("false", "socket-reuse-port socket-reuse-address enable-grpc-gateway");
        // Logs, metrics and traces.
        ignore("log-package-levels warning-apply-duration"
                + " warning-unary-request-duration distributed-tracing-address distributed-tracing-service-name"
                + " distributed-tracing-instance-id distributed-tracing-sampling-rate"
                + " experimental-warning-apply-duration experimental-warning-unary-request-duration"
                + " experimental-distributed-tracing-address experimental-distributed-tracing-service-name"
                + " experimental-distributed-tracing-instance-id experimental-distributed-tracing-sampling-rate");
        ignoreBool("false", "enable-pprof debug enable-distributed-tracing experimental-enable-distributed-tracing");
        add(null, false, "logger", "zap");
        add(null, false, "metrics", "basic");
        // Always on in an agent.
        ignoreBool("true", "pre-vote initial-election-tick-advance");
        // Timeouts of discovery, and options of the v2 proxy and log rotation.
        ignore("discovery-dial-timeout"
                + " discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout proxy-failure-wait"
                + " proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout"
                + " log-rotation-config-json");
        add(null, false, "discovery-fallback", "proxy", "exit");

        names("discovery discovery-srv discovery-srv-name discovery-proxy")
                .forEach(name -> add(DISCOVERY, false, name));
        REPLACED.forEach((name, successor) -> add("is not supported: use --" + successor.flag(), false, name));

        explain("the log is in --data-dir", false, "wal-dir");
        explain("log files are not rotated; use logrotate", true, "enable-log-rotation", "false");
        explain(OLD_API, true, "enable-v2", "false");
        explain(OLD_API, false, "experimental-enable-v2v3");
        explain("the agent is no v2 proxy; use --join to start a forwarding agent", false, "proxy", "off");
        explain("the limit is that of --max-learners", false, "experimental-max-learners");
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

    private static List<String> names(String names) {
        return List.of(names.split(" ", -1));
    }

    private static void ignore(String names) {
        names(names).forEach(name -> add(null, false, name));
    }

    private static void ignoreBool(String harmless, String names) {
        names(names).forEach(name -> add(null, true, name, harmless));
    }

    private static void add(@Nullable String refusal, boolean bool, String name, String... harmless) {
        BY_NAME.put(name, new UnsupportedFlag(name, bool, Set.of(harmless), refusal, null));
    }

    private static void explain(String instead, boolean bool, String name, String... harmless) {
        BY_NAME.put(name, new UnsupportedFlag(name, bool, Set.of(harmless), null, instead));
    }
}
