# Alert rules. The severity "page" marks the problems that need an operator at once.
#
# They expect the scrape job "rollcall" for the agents and the sync of one cluster, as in compose/prometheus.yaml. If one Prometheus
# scrapes several clusters, give the targets of each a label "cluster".
groups:
  - name: rollcall
    rules:
      # Kubernetes lists no targets for pods without a node. A cluster whose last target is gone counts for an hour.
      - alert: RollcallNoLeader
        expr: |
          max by (cluster) (etcd_server_has_leader{job="rollcall"}) == 0
          or count by (cluster) (last_over_time(up{job="rollcall"}[1h]))
            unless count by (cluster) (etcd_server_has_leader{job="rollcall"})
        for: 1m
        labels: { severity: page }
        annotations:
          manual: docs/operate/recovery.md#a-lost-quorum
          summary: The Rollcall cluster has no leader.
          description: >-
            Writes and registrations wait. Agents still answer lookups with the last known endpoints. Start the missing voters:
            a majority of them must run and reach each other.

      # Members that have applied the same log entries must have the same data.
      - alert: RollcallMembersDisagree
        expr: |
          sum by (cluster) (etcd_server_is_leader{job="rollcall"}) > 1
          or max by (cluster) (etcd_debugging_server_alarms{job="rollcall", alarm_type="CORRUPT"}) > 0
          or (
            max by (cluster) (etcd_debugging_mvcc_current_revision{job="rollcall"})
              != min by (cluster) (etcd_debugging_mvcc_current_revision{job="rollcall"})
            or
            max by (cluster) (etcd_debugging_mvcc_keys_total{job="rollcall"})
              != min by (cluster) (etcd_debugging_mvcc_keys_total{job="rollcall"})
          ) and (
            max by (cluster) (etcd_server_proposals_applied_total{job="rollcall"})
              == min by (cluster) (etcd_server_proposals_applied_total{job="rollcall"})
          )
        for: 2m
        labels: { severity: page }
        annotations:
          manual: docs/operate/monitoring.md#check-the-cluster
          summary: Members of the Rollcall cluster have different leaders or different data.
          description: >-
            Compare the members with "rollcall members" and "etcdctl endpoint hashkv --cluster", and replace the one that differs.
            Two leaders mean that a voter was started as a cluster of its own.

      # A member needs free space for a second copy of its state: for snapshots and defragmentation. At 64 MiB it refuses writes.
      - alert: RollcallDiskNearlyFull
        expr: |
          rollcall_disk_free_bytes{job="rollcall"} < 256 * 1024 * 1024 + etcd_mvcc_db_total_size_in_bytes
          or (
            etcd_mvcc_db_total_size_in_bytes{job="rollcall"} > 0.9 * etcd_server_quota_backend_bytes
          ) and etcd_server_quota_backend_bytes > 0
        for: 1m
        labels: { severity: page }
        annotations:
          manual: docs/operate/recovery.md#a-full-disk
          summary: "{{ $labels.instance }}: the disk or the quota of the store is nearly full."
          description: >-
            Soon the whole cluster refuses writes. Free disk space or enlarge the disk. If the store itself is large, run
            "etcdctl compact" and "etcdctl defrag".

      # In a secure cluster, the job needs a token. A service whose last instance is gone counts for an hour, if a scrape has all services.
      - alert: RollcallServiceWithoutEndpoints
        expr: |
          max by (cluster, service) (rollcall_service_endpoints{job="rollcall"}) == 0
          or (
            0 * max by (cluster, service) (last_over_time(rollcall_service_endpoints{job="rollcall"}[1h]))
            unless max by (cluster, service) (rollcall_service_endpoints{job="rollcall"})
            and on (cluster) rollcall_service_metrics_complete{job="rollcall"} == 1
          )
        for: 1m
        labels: { severity: page }
        annotations:
          manual: docs/operate/troubleshooting.md#an-instance-gets-no-traffic
          summary: "The service {{ $labels.service }} has no endpoints."
          description: >-
            Clients cannot reach it. "rollcall instances {{ $labels.service }}" says why, and "rollcall history {{ $labels.service }}"
            since when. If it was removed on purpose, silence this alert for an hour.

      - alert: RollcallProtectionActive
        expr: max by (cluster) (rollcall_protected_services{job="rollcall"}) > 0
        for: 30s
        labels: { severity: page }
        annotations:
          manual: docs/reference/outages.md#protection-against-mass-loss
          summary: "{{ $value }} services lost most of their instances at once."
          description: >-
            The lost instances stay in the endpoint lists as "suspect" for up to 10 minutes. "rollcall services" names the
            services. Check the network and the hosts of their agents; if the instances are really gone, run
            "rollcall services confirm SERVICE".

      # Vanished agents, expired leases and lost links have alerts of their own. A lost quorum affects all agents, so they are counted.
      - alert: RollcallListsUnconfirmed
        expr: |
          count by (cluster, reason) (rollcall_unconfirmed_instances{job="rollcall", reason!~"agent-missing|lease-expired|link-lost"} > 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          manual: docs/operate/troubleshooting.md#lists-are-stale-or-differ-between-agents
          summary: "{{ $value }} agents serve lists that the store does not confirm ({{ $labels.reason }})."
          description: >-
            They are cut off from the quorum, or cannot write to the store. The metric rollcall_unconfirmed_instances names
            the agents. Run "rollcall doctor" and "rollcall instances SERVICE" at one of them.

      - alert: RollcallRegistryNearlyFull
        expr: rollcall_registry_instances{job="rollcall"} / (rollcall_registry_capacity_instances{job="rollcall"} > 0) >= 0.8
        for: 1m
        labels: { severity: page }
        annotations:
          manual: docs/operate/sizing.md#voters
          summary: "{{ $labels.instance }} holds {{ $value | humanizePercentage }} of the instances that fit into its memory."
          description: At the limit it refuses new instances. Give the voters more memory, or register fewer or smaller records.

      - alert: RollcallListsIncomplete
        expr: rollcall_table_omitted_instances{job="rollcall"} > 0
        for: 1m
        labels: { severity: page }
        annotations:
          manual: docs/reference/limits.md#a-full-table
          summary: "{{ $labels.instance }} leaves {{ $value }} instances out of its lists."
          description: >-
            The records need more memory than the agent has for them. Give it more memory, or register fewer or smaller
            records.

      # Only members with --backup-dir have these metrics. Without a good backup, the age is infinite.
      - alert: RollcallBackupOverdue
        expr: rollcall_backup_age_seconds{job="rollcall"} > rollcall_backup_interval_seconds
        for: 30m
        labels: { severity: page }
        annotations:
          manual: docs/reference/cluster.md#scheduled-backups
          summary: "{{ $labels.instance }} has no recent backup."
          description: >-
            The lines with "backup:" in its log say why. It needs a leader, and write permission and free space in its
            --backup-dir.

      # An agent with an identity renews after half of the lifetime, and the metric is 1 in the last third. The delay covers a
      # renewal that is late, and tools that replace the files of an outside authority at two thirds.
      - alert: RollcallCertificateExpires
        expr: |
          min by (cluster, instance) (
            rollcall_certificate_expiry_days{job="rollcall"} and rollcall_certificate_expires_soon == 1
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          manual: docs/operate/secure-cluster.md
          summary: '{{ $labels.instance }} has a certificate with {{ $value | printf "%.1f" }} days left.'
          description: >-
            If it is from an outside authority or from "rollcall certs init", replace its files: no restart is needed. After --init
            or an invitation, the agent renews it by itself, and its log says why it cannot.

      # One elected agent exports the number, and the others export 0. An agent counts as vanished for an hour.
      - alert: RollcallAgentsVanished
        expr: max by (cluster) (rollcall_agents_vanished{job="rollcall"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          manual: docs/reference/commands.md#agents-and-consumers
          summary: "{{ $value }} agents vanished in the last hour, and have not returned."
          description: They were killed or cut off. "rollcall agents" lists them with their addresses and services.

      - alert: RollcallMixedVersions
        expr: count by (cluster) (count by (cluster, version) (rollcall_build_info{job="rollcall"})) > 1
        for: 1d
        labels: { severity: warning }
        annotations:
          manual: docs/operate/upgrading.md
          summary: "The agents have run {{ $value }} versions for a day."
          description: Finish the upgrade. "rollcall agents" lists the version of each agent.

      - alert: RollcallReloadFailed
        expr: rollcall_reload_failed{job="rollcall"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          manual: docs/reference/registration.md#reload
          summary: "{{ $labels.instance }} could not reload its services files."
          description: >-
            It keeps its services, but may not start with these files. Its log and "rollcall reload" name file and line.

      - alert: RollcallExternalServicesUnchecked
        expr: max by (cluster) (rollcall_external_services_unchecked{job="rollcall"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          manual: docs/reference/registration.md#limits-of-external-services
          summary: "{{ $value }} definitions of services without an agent are invalid or exceed a limit."
          description: Their checks do not run. Correct them with "rollcall register", or remove them with "rollcall deregister".

      # One elected agent exports the number, until the instances of that sync have expired.
      - alert: RollcallSyncGone
        expr: max by (cluster) (rollcall_imports_abandoned{job="rollcall"}) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          manual: docs/operate/troubleshooting.md#alerts-of-the-kubernetes-sync
          summary: "The sync of {{ $value }} Kubernetes clusters is gone."
          description: >-
            Its instances still get traffic, but may be outdated. They are removed after its --expire-after, and
            "rollcall instances" shows when. Start the sync, or read in its log what it waits for.

      - alert: RollcallSyncStalled
        expr: |
          max by (cluster) (rollcall_sync_active{job="rollcall"} * min without (side) (rollcall_sync_connected)) == 0
        for: 5m
        labels: { severity: page }
        annotations:
          manual: docs/operate/troubleshooting.md#alerts-of-the-kubernetes-sync
          summary: No replica of the Kubernetes sync is both elected and connected.
          description: >-
            Instances and EndpointSlices are not updated. The log and /readyz of each replica say what it waits for.

      - alert: RollcallSyncDisconnected
        expr: rollcall_sync_connected{job="rollcall"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          manual: docs/operate/troubleshooting.md#alerts-of-the-kubernetes-sync
          summary: "The sync at {{ $labels.instance }} gets no changes from the side {{ $labels.side }}."
          description: Its log and /readyz have the error. Check the network, its credentials and their permissions.

      - alert: RollcallSyncProblems
        expr: max by (cluster) (rollcall_sync_problems{job="rollcall"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          manual: docs/operate/troubleshooting.md#alerts-of-the-kubernetes-sync
          summary: "{{ $value }} Services of Kubernetes are not synced as their annotations ask."
          description: The log of the sync and the Events of these Services say what to correct.

      # Each agent exports the state of each link. One that is cut off from its voters keeps the last state, so the majority counts.
      - alert: RollcallSiteLinkDown
        expr: avg by (cluster, site) (rollcall_site_link_up{job="rollcall"}) <= 0.5
        for: 2m
        labels: { severity: page }
        annotations:
          manual: docs/reference/sites.md#when-a-link-is-lost
          summary: "The link to the site {{ $labels.site }} is down."
          description: >-
            The copies of its instances may be outdated, and leave after the link's --expire-after. "rollcall site list" shows
            the reason.

      - alert: RollcallSiteIncomplete
        expr: max by (cluster, site) (rollcall_site_incomplete{job="rollcall"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          manual: docs/reference/limits.md#sites
          summary: "Instances of the site {{ $labels.site }} are left out."
          description: Copy fewer with "rollcall site add --services", or give the agents more memory.

      # Services that run only at another site fail over all the time, so the lowest number of the last day is taken for normal.
      - alert: RollcallFailoverActive
        expr: |
          max by (cluster) (rollcall_failover_services{job="rollcall"})
            > (min_over_time(max by (cluster) (rollcall_failover_services{job="rollcall"})[1d:5m] offset 10m)
              or 0 * max by (cluster) (rollcall_failover_services{job="rollcall"}))
        for: 5m
        labels: { severity: warning }
        annotations:
          manual: docs/reference/sites.md#fail-over
          summary: "{{ $value }} services fail over to another site."
          description: They have too few local endpoints. "rollcall failover" lists them, and "rollcall history" shows why.
