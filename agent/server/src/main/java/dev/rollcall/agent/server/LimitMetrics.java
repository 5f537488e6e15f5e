package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.consul.http.ConsulRoutes;
import dev.rollcall.agent.adapters.consul.http.kv.KvRoutes;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.adapters.http.history.HistoryRoutes;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.CatalogStatus;
import dev.rollcall.agent.discovery.catalog.RegistryCapacity;
import dev.rollcall.agent.server.log.ProcessLog;
import dev.rollcall.agent.store.Member;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.registry.core.checks.ProbeProblems;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.TableReview;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Registers metrics for the current use of the limits in {@code docs/reference/limits.md} and each {@code LIMITS.md}. */
record LimitMetrics(Metrics metrics) {
    /** Metrics of the client port. */
    void clients(ClientConnections connections, ClientMemoryLimiter memory) {
        metrics.gauge("rollcall_client_connections", connections::open).help("Open client connections.");
        metrics.gauge("rollcall_client_connections_limit", connections::max)
                .help("Maximum number of client connections, limited by the heap and by open files.");
        metrics.counter("rollcall_client_connections_refused_total", connections::refused)
                .help("Client connections refused at their maximum.");
        metrics.gauge("rollcall_calls_open", memory::openCalls).help("Open gRPC calls and streams of clients.");
        metrics.counter("rollcall_calls_refused_total", memory::refusedCalls)
                .help("Calls refused because of the limits on open calls and on unsent responses.");
        metrics.gauge("rollcall_client_held_bytes", memory::heldBytes)
                .help("Memory held by unsent responses and incomplete requests.");
        metrics.gauge("rollcall_large_requests_waiting", memory::waitingRequests)
                .help("Large requests that wait for memory.");
        metrics.counter("rollcall_client_connections_cut_total", memory::closedConnections)
                .help("Connections closed because they held too much memory.");
        metrics.gauge("rollcall_response_cache_bytes", SharedLists.OF_PROCESS::bytes)
                .help("Memory of the encoded bodies that are kept for HTTP lookups.");
        metrics.counter("rollcall_response_cache_hits_total", SharedLists.OF_PROCESS::hits)
                .help("Times that an HTTP lookup found its body encoded, because its list had not changed.");
        metrics.counter("rollcall_direct_lookups_total", memory::directReplies)
                .help("HTTP lookups that were answered at once from memory, without the router.");
    }

    /** Metrics of the process log. */
    void log() {
        metrics.counter("rollcall_log_lines_dropped_total", ProcessLog::droppedLines)
                .help("Log lines dropped because an output was blocked or failed.");
        metrics.counter("rollcall_log_lines_repeated_total", ProcessLog::repeatedLines)
                .help("Log lines suppressed because they were repeated too often.");
    }

    /** Metrics of service discovery and of this agent's health checks. */
    void discovery(DiscoveryRoutes routes, ProbeProblems problems) {
        metrics.gauge("rollcall_event_streams", routes::openStreams)
                .help("Open event streams of services, and connections of instances.");
        metrics.gauge("rollcall_instance_lists", routes::openLists).help("Instance lists that are being sent.");
        DoubleSupplier blocked = () -> {
            ProbeProblems.Current current = problems.current();
            return current == null ? 0 : current.checks();
        };
        metrics.gauge("rollcall_checks_blocked", blocked).help("Health checks that the agent currently cannot run.");
        metrics.counter("rollcall_inconclusive_probes_total", problems::inconclusiveProbes)
                .help("Health checks without a result because of a local problem.");
    }

    /** Metrics of the Consul API. */
    void consul(ConsulRoutes routes, KvRoutes keys, BlockingQueries blockingQueries) {
        metrics.gauge("rollcall_consul_blocking_queries", blockingQueries::waiting)
                .help("Waiting blocking queries of Consul clients.");
        metrics.gauge("rollcall_consul_lists", routes::openLists).help("Lists that are being sent to Consul clients.");
        metrics.gauge("rollcall_consul_value_bytes", keys::valueBytes)
                .help("Memory of values in requests and responses of Consul's key-value API.");
    }

    /** Metrics of the endpoint table. */
    void table(AllServices all) {
        TableStatus table = all.status();
        metrics.gauge("rollcall_table_bytes", table::heapBytes)
                .help("Estimated memory of all instances that this agent holds.");
        metrics.gauge("rollcall_table_limit_bytes", table::maxBytes).help("Memory above which instances are left out.");
        metrics.flag("rollcall_table_holds_all", table::holdsAll)
                .help("1 if this agent holds all services, 0 if it holds those in use.");
        metrics.gauge("rollcall_table_services", table::heldServices).help("Services that this agent holds.");
        metrics.gauge("rollcall_table_omitted_instances", () -> all.snapshot().omittedInstances())
                .help("Instances that are missing in the lists of this agent because its table is full.");
        metrics.counter("rollcall_table_ignored_records_total", table::ignoredRecords)
                .help("Instance records that were invalid or above the limits of a registration.");
        metrics.gauge("rollcall_target_bytes", Targets.OF_PROCESS::bytes)
                .help("Memory of the subsets and named ports that clients follow.");
    }

    /** Metrics of the registry as a voter holds it. */
    void capacity(TableStatus table, RegistryCapacity capacity, BooleanSupplier voter) {
        metrics.gauge("rollcall_registry_instances", () -> voter.getAsBoolean() ? table.ordinaryInstances() : 0)
                .help("Instances that count towards the capacity of this voter; 0 on a client agent.");
        DoubleSupplier fitting = () -> voter.getAsBoolean() ? RegistryCapacity.of(table) : 0;
        metrics.gauge("rollcall_registry_capacity_instances", fitting)
                .help("Instances of the present size that the memory of this voter holds; 0 on a client agent.");
        metrics.counter("rollcall_registry_refused_total", capacity::refused)
                .help("Attempts to register beyond the capacity of this voter.");
    }

    /** Metrics of the protection against mass loss. */
    void protection(AllServices all, TableReview review) {
        metrics.gauge("rollcall_protected_services", () -> all.snapshot().protectedServices())
                .help("Services that lost most of their instances at once, which are kept as suspect.");
        metrics.gauge("rollcall_suspect_instances", () -> all.snapshot().suspects())
                .help("Instances that lost their registration together and are kept in endpoint lists.");
        metrics.series(
                        "rollcall_unconfirmed_instances",
                        "reason",
                        () -> Stream.of(Evidence.Reason.values())
                                .filter(reason -> reason != Evidence.Reason.NONE)
                                .collect(Collectors.toMap(Evidence.Reason::text, reason ->
                                        (double) review.report().unconfirmed(reason))))
                .help("Suspects, and instances of services in use whose records the store cannot confirm, by reason.");
        metrics.gauge("rollcall_unreachable_instances", () ->
                        (double) review.report().unreachable())
                .help("Unconfirmed instances whose last probe by this agent has failed.");
        metrics.gauge("rollcall_kept_instances", () -> (double) all.snapshot().keptInstances())
                .help("Failing instances that get traffic under a rule of 'rollcall protect'.");
        metrics.counter("rollcall_probes_total", () -> (double) review.probes())
                .help("TCP connections that this agent has attempted to unconfirmed endpoints.");
    }

    /** Metrics of the other sites. The series of a site end with its link. */
    void sites(AllServices all) {
        Sites sites = all.sites();
        bySite("rollcall_site_link_up", sites, site -> sites.lagMs(site) == 0 ? 1 : 0)
                .help("1 while the copies of a site are current, else 0.");
        bySite("rollcall_site_lag_seconds", sites, site -> sites.lagMs(site) / 1e3)
                .help("Age of the copies of a site; 0 while its link is up.");
        bySite("rollcall_site_incomplete", sites, site -> sites.isIncomplete(site) ? 1 : 0)
                .help("1 if the importer or this agent leaves out instances of a site at its limit, else 0.");
        bySite("rollcall_site_bytes", sites, sites::heapBytes)
                .help("Estimated memory of the copies of a site that this agent holds.");
        bySite("rollcall_site_limit_bytes", sites, site -> sites.bytesPerSite())
                .help("Memory above which copies of a site are left out.");
        DoubleSupplier failingOver = () -> all.snapshot().withFailover().stream()
                .filter(view -> !view.failover().isEmpty())
                .count();
        metrics.gauge("rollcall_failover_services", failingOver).help("Services whose lists include another site.");
    }

    private Metrics.Family bySite(String name, Sites sites, ToDoubleFunction<String> value) {
        return metrics.series(
                name,
                "site",
                () -> sites.directory().links().keySet().stream()
                        .collect(Collectors.toMap(site -> site, value::applyAsDouble)));
    }

    /** Metrics of the history of instances. */
    void history(History history, HistoryRoutes routes) {
        metrics.flag("rollcall_history_recorder", history::isRecorder)
                .help("1 if this agent records the history of all instances, else 0.");
        metrics.gauge("rollcall_history_events_waiting", history::pending)
                .help("Changes of instances that this agent has not written to the history yet.");
        metrics.gauge("rollcall_history_requests", routes::openRequests).help("Requests for the history being served.");
    }

    /** Metrics of filtered queries and their index. */
    void catalog(Catalog catalog) {
        metrics.flag("rollcall_catalog_running", () -> catalog.status().state() == CatalogStatus.State.RUNNING)
                .help("1 if the index for filtered queries exists, else 0.");
        metrics.gauge("rollcall_catalog_instances", () -> catalog.status().instances())
                .help("Instances in the index for filtered queries.");
        metrics.gauge("rollcall_catalog_bytes", () -> catalog.status().bytes())
                .help("Estimated memory of the index for filtered queries.");
        metrics.gauge("rollcall_catalog_queries_waiting", catalog::queries)
                .help("Running and queued filtered queries.");
        String name = "rollcall_catalog_queries_total";
        String help = "Filtered queries, by read: index or all.";
        metrics.counter(name, catalog::indexedQueries, "read", "index").help(help);
        metrics.counter(name, catalog::scannedQueries, "read", "all").help(help);
    }

    /** Metrics of queues and memory in a member. */
    void member(Member member) {
        var info = member.info();
        metrics.gauge("rollcall_commands_waiting", member.proposer()::pending)
                .help("Pending Raft proposals (commands) of this member.");
        metrics.gauge("rollcall_command_bytes_waiting", member.proposer()::pendingBytes)
                .help("Size of pending commands.");
        metrics.gauge("rollcall_command_answer_bytes", member::unsentResponseBytes)
                .help("Memory of responses to commands that are not sent yet.");
        metrics.gauge("rollcall_reads_waiting", member.readIndex()::pending).help("Pending linearizable reads.");
        metrics.gauge("rollcall_lease_questions_waiting", member.leaseClock()::pending)
                .help("Lease renewals and lease queries that are waiting for the leader.");
        metrics.gauge("rollcall_apply_backlog_entries", () -> Math.max(0, info.commitIndex() - info.appliedIndex()))
                .help("Committed entries that are not applied yet.");
        metrics.gauge("rollcall_index_bytes", StoreViews.of(member.state())::indexBytes)
                .help("Memory of leases and of the index of keys and revisions.");
        metrics.gauge("rollcall_index_quota_bytes", info::indexQuotaBytes)
                .help("Index memory above which writes are refused.");
        metrics.gauge("rollcall_disk_free_bytes", member.space()::usableBytes)
                .help("Free disk space of the data directory.");
        metrics.flag("rollcall_disk_ballast", () -> member.space().hasBallast())
                .help("1 while the ballast file reserves disk space, 0 after its space was released.");
        metrics.gauge("rollcall_leases", () -> member.state().leases().size()).help("Leases in the store.");
    }

    /** Metrics of snapshots by processing step. */
    void snapshots(SnapshotCounts counts) {
        for (SnapshotCounts.Step step : SnapshotCounts.Step.values()) {
            String[] label = {"step", step.name().toLowerCase(Locale.ROOT)};
            metrics.counter("rollcall_snapshots_total", () -> counts.done(step), label)
                    .help("Snapshots, by step: copy, send, receive or install.");
            metrics.counter("rollcall_snapshot_bytes_total", () -> counts.bytes(step), label)
                    .help("Size of snapshots by step.");
            metrics.counter("rollcall_snapshot_seconds_total", () -> counts.seconds(step), label)
                    .help("Duration of snapshot processing by step.");
        }
    }

    /** Metrics of a member's open streams and large reads. */
    void backend(MemberBackend backend) {
        metrics.gauge("rollcall_keepalive_streams", backend.openStreams().keepAliveStreams::sum)
                .help("Open lease keep-alive streams.");
        metrics.gauge("rollcall_stream_bytes", () -> backend.openStreams().reservedBytes())
                .help("Memory of watches and of pending lease renewals.");
        metrics.gauge("rollcall_admission_queue_agents", backend.admissions()::waiting)
                .help("Agents that wait until this voter lets them catch up.");
        metrics.counter("rollcall_admissions_total", backend.admissions()::admitted)
                .help("Times that this voter has let an agent catch up.");
        metrics.gauge("rollcall_heavy_reads", backend::heavyReads).help("Running and queued large reads.");
        metrics.gauge("rollcall_heavy_read_bytes", backend::heavyReadBytes)
                .help("Memory of large responses under construction.");
        metrics.gauge("rollcall_large_response_bytes", backend.largeResponses()::heldBytes)
                .help("Memory of large responses that are being sent in parts.");
        metrics.counter("rollcall_large_responses_refused_total", backend.largeResponses()::refused)
                .help("Large responses that were refused, or ended because their client did not read.");
        metrics.gauge("rollcall_auth_tokens", () -> backend.authentication().tokens())
                .help("Tokens of users that have logged in.");
        metrics.gauge("rollcall_password_checks", () -> backend.authentication().pendingPasswords())
                .help("Running and queued checks and hashes of passwords.");
    }
}
