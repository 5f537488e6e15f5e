package dev.rollcall.agent.member.metrics;

import dev.rollcall.agent.base.Version;
import dev.rollcall.agent.member.Member;
import dev.rollcall.agent.member.api.MemberInfo;
import dev.rollcall.agent.metrics.Metrics;
import dev.rollcall.agent.peer.PeerTraffic;
import dev.rollcall.raft.core.Role;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.lease.LeaseCounts;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.OperationCounts;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Registers the metrics that etcd's dashboards and alerts use, with etcd's names. A metric is registered only when its
 * source exists, because a constant 0 would be misleading.
 */
public record EtcdMetrics(Metrics metrics) {
    /** Registers all metrics that are read from a member. */
    public void register(Member member) {
        ReplicatedState state = member.state();
        long self = member.info().memberId();
        member(member.info());
        versions();
        store(state.kv(), state.leases(), state.auth());
        alarms(state.alarms());
        stateFile(member);
        delays(member);
        members(self, state.members());
        peers(self, member.peers()::active, member.peers()::traffic);
        metrics.gauge(
                "etcd_server_is_learner", "1 if this member is a learner, else 0.", () -> member.isLearner() ? 1 : 0);
        metrics.gauge(
                "etcd_server_proposals_pending",
                "Proposals of this member that are not committed yet.",
                member.proposer()::pending);
        metrics.functionCounter(
                "etcd_server_proposals_failed_total",
                "Proposals of this member that failed.",
                member.proposer()::failures);
    }

    /** Registers the state of this member. */
    public void member(MemberInfo info) {
        metrics.gauge(
                "etcd_server_has_leader",
                "1 if this member knows a leader, else 0.",
                () -> info.soft().leader() != 0 ? 1 : 0);
        metrics.gauge(
                "etcd_server_is_leader",
                "1 if this member leads, else 0.",
                () -> info.soft().role() == Role.LEADER ? 1 : 0);
        String id = Long.toHexString(info.memberId());
        metrics.gauge("etcd_server_id", "Member id in the label, in hexadecimal.", () -> 1, "server_id", id);
        metrics.gauge("etcd_server_proposals_committed_total", "Index of the last committed entry.", info::commitIndex);
        metrics.gauge("etcd_server_proposals_applied_total", "Index of the last applied entry.", info::appliedIndex);
        metrics.gauge(
                "etcd_server_quota_backend_bytes",
                "Maximum size of the state file in bytes; beyond it writes are rejected.",
                info::dbSizeQuotaBytes);
        metrics.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the state file in bytes.", info::dbSizeBytes);
        metrics.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Bytes of the state file that are in use.",
                info::dbSizeInUseBytes);
    }

    /** Registers the versions of the etcd API and of Rollcall. */
    public void versions() {
        String cluster = Version.ETCD_CLUSTER.substring(0, Version.ETCD_CLUSTER.lastIndexOf('.'));
        version(
                "etcd_server_version",
                "server_version",
                "The etcd release whose API this member implements",
                Version.ETCD_SERVER);
        version("etcd_cluster_version", "cluster_version", "The etcd cluster version", cluster);
        version("rollcall_version", "version", "The version of Rollcall", Version.ROLLCALL);
    }

    private void version(String name, String label, String help, String version) {
        metrics.gauge(name, help + ", in the label.", () -> 1, label, version);
    }

    /** Registers the metrics of keys and leases. */
    private void store(KvStore kv, LeaseTable leases, AuthTable auth) {
        metrics.gauge(
                "etcd_debugging_auth_revision",
                "Revision of users, roles and permissions.",
                () -> auth.state().revision());
        OperationCounts done = kv.operations();
        metrics.functionCounter("etcd_mvcc_range_total", "Ranges read.", done.ranges::sum);
        metrics.functionCounter("etcd_mvcc_put_total", "Puts applied.", done.puts::sum);
        metrics.functionCounter("etcd_mvcc_delete_total", "Deletes applied.", done.deletes::sum);
        metrics.functionCounter("etcd_mvcc_txn_total", "Transactions with more than one operation.", done.txns::sum);
        metrics.gauge(
                "etcd_debugging_mvcc_total_put_size_in_bytes",
                "Total size of the keys and values put, in bytes.",
                done.putBytes::sum);
        metrics.functionCounter(
                "etcd_debugging_mvcc_db_compaction_keys_total",
                "Key revisions deleted by compactions.",
                done.compactedRevisions::sum);
        metrics.gauge("etcd_debugging_mvcc_keys_total", "Number of keys.", kv::liveKeys);
        metrics.gauge("etcd_debugging_mvcc_current_revision", "Current revision.", kv::revision);
        metrics.gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.", kv::compactRevision);
        LeaseCounts counts = leases.counts();
        metrics.functionCounter("etcd_debugging_lease_granted_total", "Leases granted.", counts.granted::sum);
        counts.onGrant(metrics.histogram(
                "etcd_debugging_lease_ttl_total", "TTLs of the leases granted, in seconds.", 1, 24)::record);
        metrics.functionCounter(
                "etcd_debugging_lease_renewed_total",
                "Lease renewals processed by this member as leader.",
                counts.renewed::sum);
        metrics.functionCounter(
                "etcd_debugging_lease_revoked_total", "Leases revoked or expired.", counts.revoked::sum);
        metrics.functionCounter(
                "etcd_debugging_server_lease_expired_total", "Leases that expired.", counts.expired::sum);
    }

    /** Registers the metrics of watches. */
    public void watches(DoubleSupplier streams, DoubleSupplier watchers, DoubleSupplier slow, DoubleSupplier events) {
        metrics.gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", streams);
        metrics.gauge("etcd_debugging_mvcc_watcher_total", "Open watches.", watchers);
        metrics.gauge("etcd_debugging_mvcc_slow_watcher_total", "Watches with unsent events.", slow);
        metrics.functionCounter("etcd_debugging_mvcc_events_total", "Events sent to watches.", events);
    }

    /** Registers delays caused by an overloaded member or disk. */
    private void delays(Member member) {
        metrics.functionCounter(
                "etcd_server_heartbeat_send_failures_total",
                "Heartbeats that a leader sent late.",
                member::lateHeartbeats);
        metrics.functionCounter(
                "etcd_server_slow_read_indexes_total",
                "Linearizable reads whose read index was not confirmed in time.",
                member.readIndex()::timedOut);
        metrics.functionCounter(
                "etcd_server_read_indexes_failed_total",
                "Read index requests that failed and were retried.",
                member.readIndex()::failures);
    }

    /** Registers the maintenance state of the state file. */
    private void stateFile(Member member) {
        metrics.gauge(
                "etcd_disk_defrag_inflight",
                "1 while the state file is being defragmented, else 0.",
                () -> member.defragmenting() ? 1 : 0);
        metrics.gauge(
                "etcd_server_snapshot_apply_in_progress_total",
                "1 while a received snapshot is being installed, else 0.",
                () -> member.readingSnapshot() ? 1 : 0);
    }

    /** Registers the number of active alarms of all members by type. */
    private void alarms(AlarmTable alarms) {
        metrics.dynamicSeries("etcd_debugging_server_alarms", "Active alarms.", "gauge", "alarm_type", () -> {
            Map<String, Double> raised = new HashMap<>();
            alarms.rows()
                    .forEach(row -> raised.merge(String.valueOf(AlarmType.forNumber(row.type())), 1.0, Double::sum));
            return raised;
        });
    }

    /**
     * Registers the known members, with hexadecimal ids as in etcd: 1 for each current member including this one, 0 for
     * removed members.
     */
    private void members(long self, MemberTable members) {
        Supplier<Map<String, Double>> values = () -> {
            Map<String, Double> known = new TreeMap<>();
            members.removed().forEach(id -> known.put(Long.toHexString(id), 0.0));
            members.rows().forEach(row -> known.put(Long.toHexString(row.id()), 1.0));
            return known;
        };
        String help = "1 for each member, 0 for removed members.";
        metrics.dynamicSeries(
                "etcd_network_known_peers", help, "gauge", "Remote", values, "Local", Long.toHexString(self));
    }

    /** Registers the metrics of peer connections. */
    public void peers(long self, DoubleSupplier active, Supplier<Map<Long, PeerTraffic>> peers) {
        String[] local = {"Local", Long.toHexString(self)};
        metrics.gauge("rollcall_active_peers", "Connected peers.", active);
        metrics.dynamicSeries(
                "etcd_network_active_peers",
                "1 for each connected peer, else 0.",
                "gauge",
                "Remote",
                byPeer(peers, peer -> peer.connected() ? 1 : 0),
                local);
        metrics.dynamicSeries(
                "etcd_network_disconnected_peers_total",
                "Lost connections to each peer.",
                "counter",
                "Remote",
                byPeer(peers, PeerTraffic::disconnects),
                local);
        metrics.dynamicSeries(
                "etcd_network_peer_sent_bytes_total",
                "Bytes sent to each peer.",
                "counter",
                "To",
                byPeer(peers, PeerTraffic::sentBytes));
        metrics.dynamicSeries(
                "etcd_network_peer_received_bytes_total",
                "Bytes received from each peer.",
                "counter",
                "From",
                byPeer(peers, PeerTraffic::receivedBytes));
        metrics.dynamicSeries(
                "etcd_network_peer_sent_failures_total",
                "Messages to each peer that could not be sent.",
                "counter",
                "To",
                byPeer(peers, PeerTraffic::sentFailures));
        metrics.dynamicSeries(
                "etcd_network_peer_received_failures_total",
                "Messages from each peer that were dropped.",
                "counter",
                "From",
                byPeer(peers, PeerTraffic::receivedFailures));
    }

    private static Supplier<Map<String, Double>> byPeer(
            Supplier<Map<Long, PeerTraffic>> peers, ToDoubleFunction<PeerTraffic> value) {
        return () -> {
            Map<String, Double> values = new TreeMap<>();
            peers.get().forEach((id, peer) -> values.put(Long.toHexString(id), value.applyAsDouble(peer)));
            return values;
        };
    }
}
