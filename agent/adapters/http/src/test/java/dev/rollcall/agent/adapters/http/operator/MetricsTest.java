package dev.rollcall.agent.adapters.http.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.EtcdMetrics;
import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics.CallMeter;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.metrics.RequestDurations;
import dev.rollcall.agent.store.peer.PeerTraffic;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class MetricsTest {
    private static final Pattern LINE =
            Pattern.compile("# (HELP|TYPE) \\w+ .+|\\w+(\\{(\\w+=\"([^\"\\\\]|\\\\.)*\",?)+})? [-+0-9.eENaInf]+");

    private final Metrics metrics = new Metrics();

    @Test
    void usesExactMetricNamesOfEtcd() {
        new EtcdMetrics(metrics).member(new Info());
        new EtcdMetrics(metrics).versions();
        events().leaderChanged(new Info().soft());
        List<String> lines = lines();
        assertTrue(lines.contains("# TYPE etcd_server_proposals_committed_total gauge"));
        assertTrue(lines.contains("etcd_server_proposals_committed_total 12"));
        assertTrue(lines.contains("etcd_server_proposals_applied_total 11"));
        assertTrue(lines.contains("etcd_server_has_leader 1"));
        assertTrue(lines.contains("etcd_server_is_leader 0"));
        assertTrue(lines.contains("etcd_server_id{server_id=\"fedcba9876543210\"} 1"));
        assertTrue(lines.contains("etcd_server_quota_backend_bytes 2147483648"));
        assertTrue(lines.contains("etcd_mvcc_db_total_size_in_bytes 8192"));
        assertTrue(lines.contains("etcd_mvcc_db_total_size_in_use_in_bytes 4096"));
        assertTrue(lines.contains("etcd_server_version{server_version=\"3.7.1\"} 1"));
        assertTrue(lines.contains("etcd_cluster_version{cluster_version=\"3.7\"} 1"));
        assertTrue(lines.contains("etcd_server_leader_changes_seen_total 1"));
    }

    @Test
    void histogramsAreCumulativeWithBoundsOfEtcd() {
        MemberEvents events = events();
        events.logCommitted(900_000);
        events.logCommitted(1_500_000);
        events.logCommitted(60_000_000_000L);
        List<String> lines = lines();
        assertTrue(lines.contains("# TYPE etcd_disk_wal_fsync_duration_seconds histogram"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 1"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.002\"} 2"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"8.192\"} 2"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 3"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_count 3"));
        assertTrue(lines.contains("etcd_disk_wal_fsync_duration_seconds_sum 60.0024"));
    }

    @Test
    void countsSlowCommands() {
        MemberEvents events = events();
        events.applied(CommandKind.PUT, true, 99_000_000);
        events.applied(CommandKind.TXN, false, 101_000_000);
        List<String> lines = lines();
        assertTrue(lines.contains("etcd_server_slow_apply_total 1"));
        assertTrue(lines.contains(
                "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"} 1"));
        assertTrue(lines.contains(
                "etcd_server_apply_duration_seconds_count{op=\"Txn\",success=\"false\",version=\"v3\"} 1"));
    }

    @Test
    void recordsRequestDurationsExceptMembershipChanges() {
        RequestTimes requests = new RequestDurations(metrics);
        requests.command(CommandKind.PUT, true, 1_500_000);
        requests.command(CommandKind.MEMBER_ADD, true, 1_500_000);
        requests.read(true, false, 1_500_000);
        String name = "etcd_server_request_duration_seconds";
        List<String> lines =
                lines().stream().filter(line -> line.startsWith(name)).toList();
        assertTrue(lines.contains(name + "_bucket{success=\"true\",type=\"Put\",le=\"0.002\"} 1"));
        assertTrue(lines.contains(name + "_count{success=\"false\",type=\"ReadonlyTxn\"} 1"));
        assertEquals(2, lines.stream().filter(line -> line.contains("_count")).count());
    }

    @Test
    void recordsCompactionsInMilliseconds() {
        MemberEvents events = events();
        events.compactionStep(3_900_000);
        events.compacted(150_000_000);
        List<String> lines = lines();
        String name = "etcd_debugging_mvcc_db_compaction_";
        assertTrue(lines.contains(name + "pause_duration_milliseconds_sum 3"));
        assertTrue(lines.contains(name + "pause_duration_milliseconds_bucket{le=\"4\"} 1"));
        assertTrue(lines.contains(name + "total_duration_milliseconds_bucket{le=\"100\"} 0"));
        assertTrue(lines.contains(name + "total_duration_milliseconds_bucket{le=\"200\"} 1"));
        assertTrue(value(metrics.page(), name + "last") > 1e9);
    }

    @Test
    void countsRejectedPromotionsByReason() {
        events().promotionRefused("why");
        assertTrue(lines().contains("etcd_server_learner_promote_failures{Reason=\"why\"} 1"));
    }

    @Test
    void labelsPeersInHexadecimal() {
        EtcdMetrics etcd = new EtcdMetrics(metrics);
        etcd.peers(0xdefL, () -> 1, () -> Map.of(0xabcL, new PeerTraffic(true, 6, 7, 8, 9, 10)));
        events().roundTrip(0xabcL, 3_000_000);
        List<String> lines = lines();
        assertTrue(lines.contains("etcd_network_active_peers{Local=\"def\",Remote=\"abc\"} 1"));
        assertTrue(lines.contains("etcd_network_disconnected_peers_total{Local=\"def\",Remote=\"abc\"} 6"));
        assertTrue(lines.contains("etcd_network_peer_sent_bytes_total{To=\"abc\"} 7"));
        assertTrue(lines.contains("etcd_network_peer_received_bytes_total{From=\"abc\"} 8"));
        assertTrue(lines.contains("etcd_network_peer_sent_failures_total{To=\"abc\"} 9"));
        assertTrue(lines.contains("etcd_network_peer_received_failures_total{From=\"abc\"} 10"));
        assertTrue(lines.contains("etcd_network_peer_round_trip_time_seconds_bucket{To=\"abc\",le=\"0.0016\"} 0"));
        assertTrue(lines.contains("etcd_network_peer_round_trip_time_seconds_bucket{To=\"abc\",le=\"0.0032\"} 1"));
    }

    @Test
    void countsSnapshotTransfersByPeer() {
        MemberEvents events = events();
        events.snapshotBegan(SnapshotCounts.Step.SEND, 0xabcL);
        assertTrue(lines().contains("etcd_network_snapshot_send_inflights_total{To=\"abc\"} 1"));
        events.snapshotEnded(SnapshotCounts.Step.SEND, 0xabcL, false, 1);
        events.snapshotBegan(SnapshotCounts.Step.SEND, 0xabcL);
        events.snapshotEnded(SnapshotCounts.Step.SEND, 0xabcL, true, 150_000_000);
        List<String> lines = lines();
        assertTrue(lines.contains("etcd_network_snapshot_send_inflights_total{To=\"abc\"} 0"));
        assertTrue(lines.contains("etcd_network_snapshot_send_failures{To=\"abc\"} 1"));
        assertTrue(lines.contains("etcd_network_snapshot_send_success{To=\"abc\"} 1"));
        assertTrue(lines.contains("etcd_network_snapshot_send_total_duration_seconds_bucket{To=\"abc\",le=\"0.2\"} 1"));
    }

    /** Clients can send any version. */
    @Test
    void limitsNumberOfClientVersionLabels() {
        CallMeter meter = new GrpcMetrics(metrics).of("unary", "s", "m");
        for (int i = 0; i < 100; i++) {
            meter.started("3." + i);
            meter.started("3.0");
        }
        long versions = lines().stream()
                .filter(line -> line.startsWith("etcd_server_client_requests_total"))
                .count();
        assertEquals(21, versions);
        assertTrue(
                lines().contains("etcd_server_client_requests_total{client_api_version=\"3.0\",type=\"unary\"} 101"));
    }

    /** A call that waits for a lock would trigger etcd's alert for slow requests. */
    @Test
    void waitingCallsHaveNoDuration() {
        new GrpcMetrics(metrics).of("unary", "v3lockpb.Lock", "Lock").handled(0, 1_000);
        new GrpcMetrics(metrics).of("unary", "v3lockpb.Lock", "Unlock").handled(0, 1_000);
        String series = "grpc_server_handling_seconds_count{grpc_method=\"%s\",grpc_service=\"v3lockpb.Lock\","
                + "grpc_type=\"unary\"} ";
        assertTrue(lines().contains(series.formatted("Lock") + 0));
        assertTrue(lines().contains(series.formatted("Unlock") + 1));
    }

    @Test
    void includesProcessAndJvmMetrics() {
        String page = metrics.page();
        assertTrue(value(page, "process_resident_memory_bytes") > 1_000_000);
        assertTrue(value(page, "process_virtual_memory_max_bytes") > 1_000_000);
        assertTrue(value(page, "os_fd_used") > 0);
        assertTrue(value(page, "process_network_receive_bytes_total") >= 0);
        assertTrue(value(page, "process_network_transmit_bytes_total") >= 0);
        assertTrue(value(page, "os_fd_limit") > 0);
        assertTrue(value(page, "process_cpu_seconds_total") > 0);
        assertTrue(page.contains("jvm_memory_used_bytes{"));
        assertTrue(page.contains("jvm_threads_live_threads "));
    }

    @Test
    void writesValidLinesAndEachFamilyOnce() {
        metrics.counter("a_total", "x", "l", "quote \" backslash \\ line\n").increment();
        List<String> lines = lines();
        lines.forEach(line -> assertTrue(LINE.matcher(line).matches(), line));
        List<String> types =
                lines.stream().filter(line -> line.startsWith("# TYPE")).toList();
        assertEquals(types.size(), types.stream().distinct().count());
    }

    @Test
    void returnsSameSeriesForSameNameAndLabels() {
        Counter counter = metrics.counter("a_total", "x", "l", "1");
        assertSame(counter, metrics.counter("a_total", "x", "l", "1"));
        counter.add(3);
        counter.add(-5);
        assertEquals(3, counter.count());
        assertThrows(IllegalArgumentException.class, () -> metrics.gauge("a_total", "x", "l", "1"));
        assertThrows(IllegalArgumentException.class, () -> metrics.counter("b_total", "x", "odd"));
    }

    private MemberEvents events() {
        return new MemberEvents(metrics, () -> false) {
            @Override
            public void mustLeave(String why) {}
        };
    }

    private List<String> lines() {
        return metrics.page().lines().toList();
    }

    private static double value(String page, String name) {
        return page.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElseThrow();
    }

    private static final class Info extends IdleMemberInfo {
        @Override
        public long clusterId() {
            return 5;
        }

        @Override
        public long memberId() {
            return 0xFEDCBA9876543210L;
        }

        @Override
        public SoftState soft() {
            return new SoftState(3, 9, Role.FOLLOWER);
        }

        @Override
        public long commitIndex() {
            return 12;
        }

        @Override
        public long appliedIndex() {
            return 11;
        }

        @Override
        public long dbSizeBytes() {
            return 8192;
        }

        @Override
        public long dbSizeInUseBytes() {
            return 4096;
        }

        @Override
        public long dbSizeQuotaBytes() {
            return 2L << 30;
        }

        @Override
        public long indexQuotaBytes() {
            return Long.MAX_VALUE;
        }

        @Override
        public boolean shortOfSpace() {
            return false;
        }
    }
}
