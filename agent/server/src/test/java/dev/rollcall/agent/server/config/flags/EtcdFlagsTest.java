package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every etcd flag is either implemented, refused or accepted without effect. */
class EtcdFlagsTest {
    /**
     * All server flags of etcd v3.4.23, v3.5.0 to v3.5.21, v3.6.0 to v3.6.5 and v3.7.1, except {@code --version} and flags
     * that etcd itself ignores. A {@code =} marks boolean flags.
     */
    private static final String ALL = """
            advertise-client-urls auth-token auth-token-ttl auto-compaction-mode auto-compaction-retention auto-tls=
            backend-batch-interval backend-batch-limit backend-bbolt-freelist-type bcrypt-cost
            bootstrap-defrag-threshold-megabytes cert-file cipher-suites client-cert-allowed-hostname
            client-cert-auth= client-cert-file client-crl-file client-key-file compact-hash-check-time
            compaction-batch-limit compaction-sleep-interval config-file corrupt-check-time cors data-dir debug=
            discovery discovery-cacert discovery-cert discovery-dial-timeout discovery-endpoints discovery-fallback
            discovery-insecure-skip-tls-verify= discovery-insecure-transport= discovery-keepalive-time
            discovery-keepalive-timeout discovery-key discovery-password discovery-proxy discovery-request-timeout
            discovery-srv discovery-srv-name discovery-token discovery-user distributed-tracing-address
            distributed-tracing-instance-id distributed-tracing-sampling-rate distributed-tracing-service-name
            downgrade-check-time election-timeout enable-distributed-tracing= enable-grpc-gateway=
            enable-log-rotation= enable-pprof= enable-v2= experimental-backend-bbolt-freelist-type
            experimental-bootstrap-defrag-threshold-megabytes experimental-compact-hash-check-enabled=
            experimental-compact-hash-check-time experimental-compaction-batch-limit
            experimental-compaction-sleep-interval experimental-corrupt-check-time
            experimental-distributed-tracing-address experimental-distributed-tracing-instance-id
            experimental-distributed-tracing-sampling-rate experimental-distributed-tracing-service-name
            experimental-downgrade-check-time experimental-enable-distributed-tracing=
            experimental-enable-lease-checkpoint= experimental-enable-lease-checkpoint-persist=
            experimental-enable-v2v3 experimental-initial-corrupt-check= experimental-memory-mlock=
            experimental-peer-skip-client-san-verification= experimental-snapshot-catch-up-entries
            experimental-snapshot-catchup-entries experimental-stop-grpc-service-on-defrag=
            experimental-txn-mode-write-with-shared-buffer= experimental-warning-apply-duration
            experimental-warning-unary-request-duration experimental-watch-progress-notify-interval feature-gates
            force-new-cluster= grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout
            heartbeat-interval host-whitelist initial-advertise-peer-urls initial-cluster initial-cluster-state
            initial-cluster-token initial-election-tick-advance= key-file listen-client-http-urls listen-client-urls
            listen-metrics-urls listen-peer-urls log-format log-level log-output log-outputs log-package-levels
            log-rotation-config-json logger max-concurrent-streams max-learners max-request-bytes max-snapshots
            max-txn-ops max-wals memory-mlock= metrics name peer-auto-tls= peer-cert-allowed-cn
            peer-cert-allowed-hostname peer-cert-file peer-client-cert-auth= peer-client-cert-file
            peer-client-key-file peer-crl-file peer-key-file peer-skip-client-san-verification= peer-trusted-ca-file
            pre-vote= proxy proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval
            proxy-write-timeout quota-backend-bytes raft-read-timeout raft-write-timeout self-signed-cert-validity
            snapshot-catchup-entries snapshot-count socket-reuse-address= socket-reuse-port= strict-reconfig-check=
            tls-max-version tls-min-version trusted-ca-file unsafe-no-fsync= v2-deprecation wal-dir
            warning-apply-duration warning-unary-request-duration watch-progress-notify-interval
            """;

    @Test
    void tablesContainExactlyEtcdFlags() {
        TreeMap<String, Boolean> known = new TreeMap<>();
        for (Flag flag : Flag.values()) {
            if (flag.etcd()) {
                known.put(flag.flag(), flag.bool());
            }
        }
        EtcdFlags.RENAMED.forEach((name, flag) -> known.put(name, flag.bool()));
        EtcdFlags.all().forEach(unsupported -> known.put(unsupported.name(), unsupported.bool()));

        TreeMap<String, Boolean> expected = new TreeMap<>();
        Stream.of(ALL.strip().split("\\s+", -1))
                .forEach(name -> expected.put(name.replace("=", ""), name.endsWith("=")));
        // Flags of other versions of etcd.
        expected.putAll(Map.of(
                "ca-file",
                false,
                "peer-ca-file",
                false,
                "experimental-max-learners",
                false,
                "stop-grpc-service-on-defrag",
                true));
        assertEquals(expected, known);
    }
}
