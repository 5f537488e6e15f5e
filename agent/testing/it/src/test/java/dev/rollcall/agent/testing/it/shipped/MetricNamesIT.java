package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a voter has all metrics of etcd, except those that {@code docs/reference/etcd.md} lists. */
class MetricNamesIT {
    /** Metrics of etcd 3.7.1, without those of the Go runtime. */
    private static final String NAMES = """
            etcd_cluster_version
            etcd_debugging_auth_revision
            etcd_debugging_disk_backend_commit_rebalance_duration_seconds
            etcd_debugging_disk_backend_commit_spill_duration_seconds
            etcd_debugging_disk_backend_commit_write_duration_seconds
            etcd_debugging_lease_granted_total
            etcd_debugging_lease_renewed_total
            etcd_debugging_lease_revoked_total
            etcd_debugging_lease_ttl_total
            etcd_debugging_mvcc_compact_revision
            etcd_debugging_mvcc_current_revision
            etcd_debugging_mvcc_db_compaction_keys_total
            etcd_debugging_mvcc_db_compaction_last
            etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds
            etcd_debugging_mvcc_db_compaction_total_duration_milliseconds
            etcd_debugging_mvcc_events_total
            etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds
            etcd_debugging_mvcc_keys_total
            etcd_debugging_mvcc_pending_events_total
            etcd_debugging_mvcc_slow_watcher_total
            etcd_debugging_mvcc_total_put_size_in_bytes
            etcd_debugging_mvcc_watch_stream_total
            etcd_debugging_mvcc_watcher_total
            etcd_debugging_server_alarms
            etcd_debugging_server_lease_expired_total
            etcd_debugging_server_watch_send_loop_control_stream_duration_seconds
            etcd_debugging_server_watch_send_loop_progress_duration_seconds
            etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds
            etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds
            etcd_debugging_snap_save_marshalling_duration_seconds
            etcd_debugging_snap_save_total_duration_seconds
            etcd_debugging_store_expires_total
            etcd_debugging_store_reads_total
            etcd_debugging_store_watch_requests_total
            etcd_debugging_store_watchers
            etcd_debugging_store_writes_total
            etcd_disk_backend_commit_duration_seconds
            etcd_disk_backend_defrag_duration_seconds
            etcd_disk_backend_snapshot_duration_seconds
            etcd_disk_defrag_inflight
            etcd_disk_wal_fsync_duration_seconds
            etcd_disk_wal_write_bytes_total
            etcd_disk_wal_write_duration_seconds
            etcd_grpc_proxy_cache_hits_total
            etcd_grpc_proxy_cache_keys_total
            etcd_grpc_proxy_cache_misses_total
            etcd_grpc_proxy_events_coalescing_total
            etcd_grpc_proxy_watchers_coalescing_total
            etcd_mvcc_db_open_read_transactions
            etcd_mvcc_db_total_size_in_bytes
            etcd_mvcc_db_total_size_in_use_in_bytes
            etcd_mvcc_delete_total
            etcd_mvcc_hash_duration_seconds
            etcd_mvcc_hash_rev_duration_seconds
            etcd_mvcc_put_total
            etcd_mvcc_range_total
            etcd_mvcc_txn_total
            etcd_network_active_peers
            etcd_network_client_grpc_received_bytes_total
            etcd_network_client_grpc_sent_bytes_total
            etcd_network_disconnected_peers_total
            etcd_network_known_peers
            etcd_network_peer_received_bytes_total
            etcd_network_peer_received_failures_total
            etcd_network_peer_round_trip_time_seconds
            etcd_network_peer_sent_bytes_total
            etcd_network_peer_sent_failures_total
            etcd_network_snapshot_receive_failures
            etcd_network_snapshot_receive_inflights_total
            etcd_network_snapshot_receive_success
            etcd_network_snapshot_receive_total_duration_seconds
            etcd_network_snapshot_send_failures
            etcd_network_snapshot_send_inflights_total
            etcd_network_snapshot_send_success
            etcd_network_snapshot_send_total_duration_seconds
            etcd_server_apply_duration_seconds
            etcd_server_client_requests_total
            etcd_server_feature_enabled
            etcd_server_go_version
            etcd_server_has_leader
            etcd_server_health_failures
            etcd_server_health_success
            etcd_server_healthcheck
            etcd_server_heartbeat_send_failures_total
            etcd_server_id
            etcd_server_is_leader
            etcd_server_is_learner
            etcd_server_leader_changes_seen_total
            etcd_server_learner_promote_successes
            etcd_server_proposals_applied_total
            etcd_server_proposals_committed_total
            etcd_server_proposals_failed_total
            etcd_server_proposals_pending
            etcd_server_quota_backend_bytes
            etcd_server_range_duration_seconds
            etcd_server_read_indexes_failed_total
            etcd_server_request_duration_seconds
            etcd_server_slow_apply_total
            etcd_server_slow_read_indexes_total
            etcd_server_snapshot_apply_in_progress_total
            etcd_server_version
            etcd_snap_db_fsync_duration_seconds
            etcd_snap_db_save_total_duration_seconds
            etcd_snap_fsync_duration_seconds
            grpc_server_handled_total
            grpc_server_handling_seconds
            grpc_server_msg_received_total
            grpc_server_msg_sent_total
            grpc_server_started_total
            os_fd_limit
            os_fd_used
            process_cpu_seconds_total
            process_max_fds
            process_network_receive_bytes_total
            process_network_transmit_bytes_total
            process_open_fds
            process_resident_memory_bytes
            process_start_time_seconds
            process_virtual_memory_bytes
            process_virtual_memory_max_bytes
            """;

    @Test
    void hasEtcdMetrics(@TempDir Path directory) throws Exception {
        Set<String> missing = new TreeSet<>(NAMES.lines().toList());
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            AgentMonitor vitals = new AgentMonitor(agent.clientPort());
            vitals.awaitReady();
            try (Client client = Client.builder()
                    .endpoints("http://127.0.0.1:" + agent.clientPort())
                    .build()) {
                ByteSequence key = ByteSequence.from("k", StandardCharsets.UTF_8);
                client.getKVClient().put(key, key).get(30, TimeUnit.SECONDS);
            }
            vitals.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith("# TYPE "))
                    .forEach(line -> missing.remove(line.split(" ", -1)[2]));
        }
        assertEquals(listedAsMissing(), missing);
    }

    /** The names in the table of the page that begins with "| Missing metric". */
    private static Set<String> listedAsMissing() throws IOException {
        String page = Files.readString(Path.of("../..", "..", "docs", "reference", "etcd.md"));
        String table = page.substring(page.indexOf("| Missing metric"));
        Set<String> names = new TreeSet<>();
        Matcher name = Pattern.compile("`([a-z0-9_]+)`").matcher(table.substring(0, table.indexOf("\n\n")));
        while (name.find()) {
            names.add(name.group(1));
        }
        return names;
    }
}
