package dev.rollcall.agent;

import dev.rollcall.agent.catalog.Catalog;
import dev.rollcall.agent.catalog.CatalogStatus;
import dev.rollcall.agent.catalog.RegistryCapacity;
import dev.rollcall.agent.etcd.MemberBackend;
import dev.rollcall.agent.grpc.ClientConnections;
import dev.rollcall.agent.grpc.ClientMemoryLimiter;
import dev.rollcall.agent.http.consul.ConsulRoutes;
import dev.rollcall.agent.http.consul.common.BlockingQueries;
import dev.rollcall.agent.http.consul.kv.KvRoutes;
import dev.rollcall.agent.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.http.discovery.HistoryRoutes;
import dev.rollcall.agent.http.gateway.GatewayRoutes;
import dev.rollcall.agent.log.ProcessLog;
import dev.rollcall.agent.member.Member;
import dev.rollcall.agent.metrics.Metrics;
import dev.rollcall.registry.check.ProbeProblems;
import dev.rollcall.registry.history.History;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.Targets;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import java.util.Locale;
import java.util.function.BooleanSupplier;

/** Registers metrics for the current use of the limits in {@code docs/limits.md} and each {@code LIMITS.md}. */
record LimitMetrics(Metrics metrics) {
    /** Metrics of the client port. */
    void clients(ClientConnections connections, ClientMemoryLimiter memory) {
        metrics.gauge("rollcall_client_connections", "Open client connections.", connections::open);
        metrics.gauge(
                "rollcall_client_connections_limit",
                "Maximum number of client connections, limited by the heap and by open files.",
                connections::max);
        metrics.functionCounter(
                "rollcall_client_connections_refused_total",
                "Connections refused because of the limit.",
                connections::refused);
        metrics.gauge("rollcall_calls_open", "Open gRPC calls and streams of clients.", memory::openCalls);
        metrics.functionCounter(
                "rollcall_calls_refused_total",
                "Calls refused because of the limits on open calls and on unsent responses.",
                memory::refusedCalls);
        metrics.gauge(
                "rollcall_client_held_bytes",
                "Memory held by unsent responses and incomplete requests.",
                memory::heldBytes);
        metrics.gauge(
                "rollcall_large_requests_waiting", "Large requests that wait for memory.", memory::waitingRequests);
        metrics.functionCounter(
                "rollcall_client_connections_cut_total",
                "Connections closed because they held too much memory.",
                memory::closedConnections);
    }

    /** Metrics of the process log. */
    void log() {
        metrics.functionCounter(
                "rollcall_log_lines_dropped_total",
                "Log lines dropped because an output was blocked.",
                ProcessLog::droppedLines);
        metrics.functionCounter(
                "rollcall_log_lines_repeated_total",
                "Log lines suppressed because they were repeated too often.",
                ProcessLog::repeatedLines);
    }

    /** Metrics of service discovery and of this agent's health checks. */
    void discovery(DiscoveryRoutes routes, ProbeProblems problems) {
        metrics.gauge("rollcall_event_streams", "Open event streams of services.", routes::openStreams);
        metrics.gauge("rollcall_instance_lists", "Instance lists that are being sent.", routes::openLists);
        metrics.gauge("rollcall_checks_blocked", "Health checks that the agent currently cannot run.", () -> {
            ProbeProblems.Current current = problems.current();
            return current == null ? 0 : current.checks();
        });
        metrics.functionCounter(
                "rollcall_inconclusive_probes_total",
                "Health checks without a result because of a local problem.",
                problems::inconclusiveProbes);
    }

    /** Metrics of the Consul API. */
    void consul(ConsulRoutes routes, KvRoutes keys, BlockingQueries blockingQueries) {
        metrics.gauge(
                "rollcall_consul_blocking_queries",
                "Waiting blocking queries of Consul clients.",
                blockingQueries::waiting);
        metrics.gauge("rollcall_consul_lists", "Lists that are being sent to Consul clients.", routes::openLists);
        metrics.gauge(
                "rollcall_consul_value_bytes",
                "Memory of values in requests and responses of Consul's key-value API.",
                keys::valueBytes);
    }

    /** Metrics of the JSON gateway. */
    void gateway(GatewayRoutes routes) {
        metrics.gauge(
                "rollcall_gateway_bytes",
                "Memory of requests and responses of etcd's JSON gateway, without those of streams.",
                routes::heldBytes);
    }

    /** Metrics of the endpoint table. */
    void table(EndpointTable table) {
        metrics.gauge(
                "rollcall_table_bytes", "Estimated memory of all instances that this agent holds.", table::heapBytes);
        metrics.gauge("rollcall_table_limit_bytes", "Memory above which instances are left out.", table::maxBytes);
        metrics.gauge(
                "rollcall_table_holds_all",
                "1 if this agent holds all services, 0 if it holds those in use.",
                () -> table.holdsAll() ? 1 : 0);
        metrics.gauge("rollcall_table_services", "Services that this agent holds.", table::heldServices);
        metrics.gauge(
                "rollcall_table_omitted_instances",
                "Instances that are missing in the lists of this agent because of that limit.",
                () -> table.snapshot().omittedInstances());
        metrics.functionCounter(
                "rollcall_table_ignored_records_total",
                "Instance records that were invalid or above the limits of a registration.",
                table::ignoredRecords);
        metrics.gauge(
                "rollcall_target_bytes",
                "Memory of the subsets and named ports that clients follow.",
                Targets.OF_PROCESS::bytes);
    }

    /** Metrics of the registry as a voter holds it. */
    void capacity(EndpointTable table, RegistryCapacity capacity, BooleanSupplier holdsStore) {
        metrics.gauge(
                "rollcall_registry_instances",
                "Instances that count towards the capacity of this voter; 0 on a client agent.",
                () -> holdsStore.getAsBoolean() ? table.ordinaryInstances() : 0);
        metrics.gauge(
                "rollcall_registry_capacity_instances",
                "Instances of the present size that the memory of this voter holds; 0 on a client agent.",
                () -> holdsStore.getAsBoolean() ? RegistryCapacity.of(table) : 0);
        metrics.functionCounter(
                "rollcall_registry_refused_total", "Attempts to register beyond that capacity.", capacity::refused);
    }

    /** Metrics of the protection against mass loss. */
    void protection(EndpointTable table) {
        metrics.gauge(
                "rollcall_protected_services",
                "Services that lost most of their instances at once, which are kept as suspect.",
                () -> table.snapshot().protectedServices());
        metrics.gauge(
                "rollcall_suspect_instances",
                "Instances that lost their registration together and are kept in endpoint lists.",
                () -> table.snapshot().suspects());
    }

    /** Metrics of the history of instances. */
    void history(History history, HistoryRoutes routes) {
        metrics.gauge(
                "rollcall_history_recorder",
                "1 if this agent records the history of all instances, else 0.",
                () -> history.isRecorder() ? 1 : 0);
        metrics.gauge(
                "rollcall_history_events_waiting",
                "Changes of instances that this agent has not written to the history yet.",
                history::pending);
        metrics.gauge("rollcall_history_requests", "Requests for the history being served.", routes::openRequests);
    }

    /** Metrics of filtered queries and their index. */
    void catalog(Catalog catalog) {
        metrics.gauge(
                "rollcall_catalog_running",
                "1 if the index for filtered queries exists, else 0.",
                () -> catalog.status().state() == CatalogStatus.State.RUNNING ? 1 : 0);
        metrics.gauge(
                "rollcall_catalog_instances",
                "Instances in the index for filtered queries.",
                () -> catalog.status().instances());
        metrics.gauge(
                "rollcall_catalog_bytes",
                "Estimated memory of the index for filtered queries.",
                () -> catalog.status().bytes());
        metrics.gauge("rollcall_catalog_queries_waiting", "Running and queued filtered queries.", catalog::queries);
        String name = "rollcall_catalog_queries_total";
        String help = "Filtered queries by access path: the index or all instances.";
        metrics.functionCounter(name, help, catalog::indexedQueries, "read", "index");
        metrics.functionCounter(name, help, catalog::scannedQueries, "read", "all");
    }

    /** Metrics of queues and memory in a member. */
    void member(Member member) {
        metrics.gauge("rollcall_commands_waiting", "Pending commands.", member.proposer()::pending);
        metrics.gauge("rollcall_command_bytes_waiting", "Size of pending commands.", member.proposer()::pendingBytes);
        metrics.gauge(
                "rollcall_command_answer_bytes",
                "Memory of responses to commands that are not sent yet.",
                member::unsentResponseBytes);
        metrics.gauge("rollcall_reads_waiting", "Pending linearizable reads.", member.readIndex()::pending);
        metrics.gauge(
                "rollcall_lease_questions_waiting",
                "Lease renewals and lease queries that are waiting for the leader.",
                member.leaseClock()::pending);
        metrics.gauge(
                "rollcall_apply_backlog_entries",
                "Committed entries that are not applied yet.",
                () -> Math.max(0, member.info().commitIndex() - member.info().appliedIndex()));
        metrics.gauge(
                "rollcall_index_bytes",
                "Memory of leases and of the index of keys and revisions.",
                () -> member.state().kv().indexBytes() + member.state().leases().bytes());
        metrics.gauge(
                "rollcall_index_quota_bytes",
                "Index memory above which writes are refused.",
                member.info()::indexQuotaBytes);
        metrics.gauge(
                "rollcall_disk_free_bytes", "Free disk space of the data directory.", member.space()::usableBytes);
        metrics.gauge(
                "rollcall_disk_ballast",
                "1 while the ballast file reserves disk space, 0 after its space was released.",
                () -> member.space().hasBallast() ? 1 : 0);
        metrics.gauge(
                "rollcall_leases", "Leases.", () -> member.state().leases().size());
    }

    /** Metrics of snapshots by processing step. */
    void snapshots(SnapshotCounts counts) {
        for (SnapshotCounts.Step step : SnapshotCounts.Step.values()) {
            String[] label = {"step", step.name().toLowerCase(Locale.ROOT)};
            metrics.functionCounter(
                    "rollcall_snapshots_total",
                    "Snapshots by step: copied, sent, received and prepared for installation.",
                    () -> counts.done(step),
                    label);
            metrics.functionCounter(
                    "rollcall_snapshot_bytes_total", "Size of snapshots by step.", () -> counts.bytes(step), label);
            metrics.functionCounter(
                    "rollcall_snapshot_seconds_total",
                    "Duration of snapshot processing by step.",
                    () -> counts.seconds(step),
                    label);
        }
    }

    /** Metrics of a member's open streams and large reads. */
    void backend(MemberBackend backend) {
        metrics.gauge(
                "rollcall_keepalive_streams",
                "Open lease keep-alive streams.",
                backend.openStreams().keepAliveStreams::sum);
        metrics.gauge(
                "rollcall_stream_bytes",
                "Memory of watches and of pending lease renewals.",
                () -> backend.openStreams().reservedBytes());
        metrics.gauge("rollcall_heavy_reads", "Running and queued large reads.", backend::heavyReads);
        metrics.gauge(
                "rollcall_heavy_read_bytes", "Memory of large responses under construction.", backend::heavyReadBytes);
        metrics.gauge(
                "rollcall_large_response_bytes",
                "Memory of large responses that are being sent in parts.",
                backend.largeResponses()::heldBytes);
        metrics.functionCounter(
                "rollcall_large_responses_refused_total",
                "Large responses that were refused, or ended because their client did not read.",
                backend.largeResponses()::refused);
        metrics.gauge(
                "rollcall_auth_tokens",
                "Tokens of users that have logged in.",
                () -> backend.authentication().tokens());
        metrics.gauge(
                "rollcall_password_checks",
                "Running and queued checks and hashes of passwords.",
                () -> backend.authentication().pendingPasswords());
    }
}
