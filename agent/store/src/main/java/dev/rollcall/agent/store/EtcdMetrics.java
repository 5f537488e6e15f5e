package dev.rollcall.agent.store;

import dev.rollcall.agent.store.peer.PeerTraffic;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.raft.core.Role;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.process.Version;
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
        metrics.flag("etcd_server_is_learner", member::isLearner).help("1 if this member is a learner, else 0.");
        metrics.gauge("etcd_server_proposals_pending", member.proposer()::pending)
                .help("Proposals of this member that are not committed yet.");
        metrics.counter("etcd_server_proposals_failed_total", member.proposer()::failures)
                .help("Proposals of this member that failed.");
    }

    /** Registers the state of this member. */
    public void member(MemberInfo info) {
        metrics.flag("etcd_server_has_leader", () -> info.soft().leader() != 0)
                .help("1 if this member knows a leader, else 0.");
        metrics.flag("etcd_server_is_leader", () -> info.soft().role() == Role.LEADER)
                .help("1 if this member leads, else 0.");
        String id = Long.toHexString(info.memberId());
        metrics.gauge("etcd_server_id", () -> 1, "server_id", id).help("Member id in the label, in hexadecimal.");
        metrics.gauge("etcd_server_proposals_committed_total", info::commitIndex)
                .help("Index of the last committed entry.");
        metrics.gauge("etcd_server_proposals_applied_total", info::appliedIndex)
                .help("Index of the last applied entry.");
        metrics.gauge("etcd_server_quota_backend_bytes", info::dbSizeQuotaBytes)
                .help("Maximum size of the state file in bytes; beyond it writes are rejected.");
        metrics.gauge("etcd_mvcc_db_total_size_in_bytes", info::dbSizeBytes).help("Size of the state file in bytes.");
        metrics.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", info::dbSizeInUseBytes)
                .help("Bytes of the state file that are in use.");
    }

    /** Registers the versions of the etcd API and of Rollcall. */
    public void versions() {
        String cluster = Version.ETCD_CLUSTER.substring(0, Version.ETCD_CLUSTER.lastIndexOf('.'));
        metrics.gauge("etcd_server_version", () -> 1, "server_version", Version.ETCD_SERVER)
                .help("The etcd release whose API this member implements, in the label.");
        metrics.gauge("etcd_cluster_version", () -> 1, "cluster_version", cluster)
                .help("The etcd cluster version, in the label.");
        metrics.gauge("rollcall_version", () -> 1, "version", Version.ROLLCALL)
                .help("The version of Rollcall, in the label.");
    }

    /** Registers the metrics of keys and leases. */
    private void store(KvStore kv, LeaseTable leases, AuthTable auth) {
        metrics.gauge("etcd_debugging_auth_revision", () -> auth.state().revision())
                .help("Revision of users, roles and permissions.");
        OperationCounts done = kv.operations();
        metrics.counter("etcd_mvcc_range_total", done::ranges).help("Ranges read.");
        metrics.counter("etcd_mvcc_put_total", done::puts).help("Puts applied.");
        metrics.counter("etcd_mvcc_delete_total", done::deletes).help("Deletes applied.");
        metrics.counter("etcd_mvcc_txn_total", done::txns).help("Transactions with more than one operation.");
        metrics.gauge("etcd_debugging_mvcc_total_put_size_in_bytes", done::putBytes)
                .help("Total size of the keys and values put, in bytes.");
        metrics.counter("etcd_debugging_mvcc_db_compaction_keys_total", done::compactedRevisions)
                .help("Key revisions deleted by compactions.");
        metrics.gauge("etcd_debugging_mvcc_keys_total", kv::liveKeys).help("Number of keys.");
        metrics.gauge("etcd_debugging_mvcc_current_revision", kv::revision).help("Current revision.");
        metrics.gauge("etcd_debugging_mvcc_compact_revision", kv::compactRevision)
                .help("Revision of the last compaction.");
        LeaseCounts counts = leases.counts();
        metrics.counter("etcd_debugging_lease_granted_total", counts::granted).help("Leases granted.");
        counts.onGrant(metrics.histogram(
                "etcd_debugging_lease_ttl_total", "TTLs of the leases granted, in seconds.", 1, 24)::record);
        metrics.counter("etcd_debugging_lease_renewed_total", counts::renewed)
                .help("Lease renewals processed by this member as leader.");
        metrics.counter("etcd_debugging_lease_revoked_total", counts::revoked).help("Leases revoked or expired.");
        metrics.counter("etcd_debugging_server_lease_expired_total", counts::expired)
                .help("Leases that expired.");
    }

    /** Registers the metrics of watches. */
    public void watches(DoubleSupplier streams, DoubleSupplier watchers, DoubleSupplier slow, DoubleSupplier events) {
        metrics.gauge("etcd_debugging_mvcc_watch_stream_total", streams).help("Open watch streams.");
        metrics.gauge("etcd_debugging_mvcc_watcher_total", watchers).help("Open watches.");
        metrics.gauge("etcd_debugging_mvcc_slow_watcher_total", slow).help("Watches with unsent events.");
        metrics.counter("etcd_debugging_mvcc_events_total", events).help("Events sent to watches.");
    }

    /** Registers delays caused by an overloaded member or disk. */
    private void delays(Member member) {
        metrics.counter("etcd_server_heartbeat_send_failures_total", member::lateHeartbeats)
                .help("Heartbeats that a leader sent late.");
        metrics.counter("etcd_server_slow_read_indexes_total", member.readIndex()::timedOut)
                .help("Linearizable reads whose read index was not confirmed in time.");
        metrics.counter("etcd_server_read_indexes_failed_total", member.readIndex()::failures)
                .help("Read index requests that failed and were retried.");
    }

    /** Registers the maintenance state of the state file. */
    private void stateFile(Member member) {
        metrics.flag("etcd_disk_defrag_inflight", member::defragmenting)
                .help("1 while the state file is being defragmented, else 0.");
        metrics.flag("etcd_server_snapshot_apply_in_progress_total", member::readingSnapshot)
                .help("1 while a received snapshot is being installed, else 0.");
    }

    /** Registers the number of active alarms of all members by type. */
    private void alarms(AlarmTable alarms) {
        Supplier<Map<String, Double>> values = () -> {
            Map<String, Double> raised = new HashMap<>();
            alarms.rows()
                    .forEach(row -> raised.merge(String.valueOf(AlarmType.forNumber(row.type())), 1.0, Double::sum));
            return raised;
        };
        metrics.series("etcd_debugging_server_alarms", "alarm_type", values).help("Active alarms.");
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
        metrics.series("etcd_network_known_peers", "Remote", values, "Local", Long.toHexString(self))
                .help("1 for each member, 0 for removed members.");
    }

    /** Registers the metrics of peer connections. */
    public void peers(long self, DoubleSupplier active, Supplier<Map<Long, PeerTraffic>> peers) {
        String[] local = {"Local", Long.toHexString(self)};
        metrics.gauge("rollcall_active_peers", active).help("Connected peers.");
        metrics.series("etcd_network_active_peers", "Remote", byPeer(peers, peer -> peer.connected() ? 1 : 0), local)
                .help("1 for each connected peer, else 0.");
        var disconnects = byPeer(peers, PeerTraffic::disconnects);
        metrics.series("etcd_network_disconnected_peers_total", "Remote", disconnects, local)
                .help("Lost connections to each peer.");
        metrics.series("etcd_network_peer_sent_bytes_total", "To", byPeer(peers, PeerTraffic::sentBytes))
                .help("Bytes sent to each peer.");
        metrics.series("etcd_network_peer_received_bytes_total", "From", byPeer(peers, PeerTraffic::receivedBytes))
                .help("Bytes received from each peer.");
        metrics.series("etcd_network_peer_sent_failures_total", "To", byPeer(peers, PeerTraffic::sentFailures))
                .help("Messages to each peer that could not be sent.");
        var dropped = byPeer(peers, PeerTraffic::receivedFailures);
        metrics.series("etcd_network_peer_received_failures_total", "From", dropped)
                .help("Messages from each peer that were dropped.");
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
