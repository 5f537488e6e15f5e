# Tests of alerts.yaml: promtool test rules alerts.test.yaml
#
# Each test lists the alerts that fire at a time. No others may.
rule_files: [alerts.yaml]
evaluation_interval: 15s

tests:
  - name: nothing fires for a short election, a member that is cut off and behind, and a service with one of two instances
    interval: 15s
    input_series:
      - { series: 'up{job="rollcall", instance="n1"}', values: '1x40' }
      - { series: 'up{job="rollcall", instance="n2"}', values: '1x40' }
      - { series: 'up{job="rollcall", instance="client"}', values: '1x40' }
      - { series: 'etcd_server_has_leader{job="rollcall", instance="n1"}', values: '1x10 0x1 1x28' }
      - { series: 'etcd_server_has_leader{job="rollcall", instance="n2"}', values: '1x10 0x30' }
      - { series: 'etcd_server_is_leader{job="rollcall", instance="n1"}', values: '1x40' }
      - { series: 'etcd_server_is_leader{job="rollcall", instance="n2"}', values: '0x40' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n1"}', values: '200+10x40' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n2"}', values: '195+10x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n1"}', values: '100+10x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n2"}', values: '95+10x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n1"}', values: '20x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n2"}', values: '19x40' }
      - { series: 'rollcall_disk_free_bytes{job="rollcall", instance="n1"}', values: '5000000000x40' }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="rollcall", instance="n1"}', values: '1000000000x40' }
      - { series: 'etcd_server_quota_backend_bytes{job="rollcall", instance="n1"}', values: '2000000000x40' }
      - { series: 'rollcall_protected_services{job="rollcall", instance="n1"}', values: '0x40' }
      - { series: 'rollcall_service_endpoints{job="rollcall", instance="n1", service="web"}', values: '1x40' }
      - { series: 'rollcall_service_endpoints{job="rollcall", instance="n2", service="web"}', values: '0x40' }
      - { series: 'rollcall_service_metrics_complete{job="rollcall", instance="n1"}', values: '1x40' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m }

  - name: the only voter that runs has no leader
    interval: 15s
    input_series:
      - { series: 'up{job="rollcall", instance="n1"}', values: '1x40' }
      - { series: 'up{job="rollcall", instance="n2"}', values: '0x40' }
      - { series: 'etcd_server_has_leader{job="rollcall", instance="n1"}', values: '1x20 0x20' }
    promql_expr_test: &no_leader
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 5m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RollcallNoLeader"}', value: 1 }]

  - name: no voter runs, only a client agent
    interval: 15s
    input_series:
      - { series: 'up{job="rollcall", instance="n1"}', values: '1x20 0x20' }
      - { series: 'up{job="rollcall", instance="client"}', values: '1x40' }
      - { series: 'etcd_server_has_leader{job="rollcall", instance="n1"}', values: '1x20 stale' }
    promql_expr_test: *no_leader

  - name: members with the same log have different data
    interval: 15s
    input_series:
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n1"}', values: '300x40' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n2"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n1"}', values: '100x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n2"}', values: '100x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n1"}', values: '20x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n2"}', values: '20x15 19x25' }
    promql_expr_test: &disagree
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 3m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RollcallMembersDisagree"}', value: 1 }]

  - name: one member has another revision
    interval: 15s
    input_series:
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n1"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n1"}', values: '100x40' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n2"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n2"}', values: '100x15 99x25' }
    promql_expr_test: *disagree

  - name: members are compared within their cluster
    interval: 15s
    input_series:
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n1", cluster="a"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n1", cluster="a"}', values: '100x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n1", cluster="a"}', values: '20x40' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="n2", cluster="a"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="n2", cluster="a"}', values: '100x40' }
      - { series: 'etcd_debugging_mvcc_keys_total{job="rollcall", instance="n2", cluster="a"}', values: '20x15 19x25' }
      - { series: 'etcd_server_proposals_applied_total{job="rollcall", instance="m1", cluster="b"}', values: '300x40' }
      - { series: 'etcd_debugging_mvcc_current_revision{job="rollcall", instance="m1", cluster="b"}', values: '7x40' }
    alert_rule_test:
      - alertname: RollcallMembersDisagree
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: page, cluster: a }
            exp_annotations:
              manual: docs/operate/monitoring.md#check-the-cluster
              summary: Members of the Rollcall cluster have different leaders or different data.
              description: >-
                Compare the members with "rollcall members" and "etcdctl endpoint hashkv --cluster", and replace the one that
                differs. Two leaders mean that a voter was started as a cluster of its own.

  - name: two members lead
    interval: 15s
    input_series:
      - { series: 'etcd_server_is_leader{job="rollcall", instance="n1"}', values: '1x40' }
      - { series: 'etcd_server_is_leader{job="rollcall", instance="n2"}', values: '0x15 1x25' }
    promql_expr_test: *disagree

  - name: the store has a CORRUPT alarm
    interval: 15s
    input_series:
      - { series: 'etcd_debugging_server_alarms{job="rollcall", instance="n1", alarm_type="CORRUPT"}', values: '_x15 1x25' }
    promql_expr_test: *disagree

  - name: one disk is nearly full, and the quota of another member
    interval: 15s
    input_series:
      - { series: 'rollcall_disk_free_bytes{job="rollcall", instance="n1"}', values: '2000000000x15 1100000000x25' }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="rollcall", instance="n1"}', values: '1000000000x40' }
      - { series: 'etcd_server_quota_backend_bytes{job="rollcall", instance="n1"}', values: '2000000000x40' }
      - { series: 'rollcall_disk_free_bytes{job="rollcall", instance="n2"}', values: '9000000000x40' }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="rollcall", instance="n2"}', values: '1000000000x15 1900000000x25' }
      - { series: 'etcd_server_quota_backend_bytes{job="rollcall", instance="n2"}', values: '2000000000x40' }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="rollcall", instance="no-quota"}', values: '1000000000x40' }
      - { series: 'etcd_server_quota_backend_bytes{job="rollcall", instance="no-quota"}', values: '-1x40' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="RollcallDiskNearlyFull", instance="n1"}', value: 1 }
          - { labels: '{alertname="RollcallDiskNearlyFull", instance="n2"}', value: 1 }

  - name: the instances of one service fail, another service disappears, and a third one only leaves an incomplete scrape
    interval: 15s
    input_series:
      - { series: 'rollcall_service_endpoints{job="rollcall", instance="n1", service="failed"}', values: '1x15 0x400' }
      - { series: 'rollcall_service_endpoints{job="rollcall", instance="n1", service="gone"}', values: '1x15 stale' }
      - { series: 'rollcall_service_metrics_complete{job="rollcall", instance="n1"}', values: '1x400' }
      - { series: 'rollcall_service_endpoints{job="rollcall", cluster="large", instance="n2", service="omitted"}', values: '1x15 stale' }
      - { series: 'rollcall_service_metrics_complete{job="rollcall", cluster="large", instance="n2"}', values: '0x400' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - expr: count by (alertname, service) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="RollcallServiceWithoutEndpoints", service="failed"}', value: 1 }
          - { labels: '{alertname="RollcallServiceWithoutEndpoints", service="gone"}', value: 1 }
      - expr: count by (alertname, service) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{alertname="RollcallServiceWithoutEndpoints", service="failed"}', value: 1 }]

  - name: the protection against mass loss is active
    interval: 15s
    input_series:
      - { series: 'rollcall_protected_services{job="rollcall", instance="n1"}', values: '0x15 2x25' }
      - { series: 'rollcall_protected_services{job="rollcall", instance="n2"}', values: '0x15 2x25' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RollcallProtectionActive"}', value: 1 }]

  - name: the registry approaches the capacity of a voter
    interval: 15s
    input_series:
      - { series: 'rollcall_registry_instances{job="rollcall", instance="n1"}', values: '700x15 850x25' }
      - { series: 'rollcall_registry_capacity_instances{job="rollcall", instance="n1"}', values: '1000x40' }
      - { series: 'rollcall_registry_instances{job="rollcall", instance="client"}', values: '0x40' }
      - { series: 'rollcall_registry_capacity_instances{job="rollcall", instance="client"}', values: '0x40' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RollcallRegistryNearlyFull", instance="n1"}', value: 1 }]

  - name: an agent has too little memory for all records
    interval: 15s
    input_series:
      - { series: 'rollcall_table_omitted_instances{job="rollcall", instance="n1"}', values: '0x15 7x25' }
      - { series: 'rollcall_table_omitted_instances{job="rollcall", instance="n2"}', values: '0x40' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RollcallListsIncomplete", instance="n1"}', value: 1 }]

  - name: the backups of a member have stopped, or never began
    interval: 1m
    input_series:
      - { series: 'rollcall_backup_age_seconds{job="rollcall", instance="slow"}', values: '0+60x65 300+60x55' }
      - { series: 'rollcall_backup_interval_seconds{job="rollcall", instance="slow"}', values: '3600x120' }
      - { series: 'rollcall_backup_age_seconds{job="rollcall", instance="stopped"}', values: '0+60x120' }
      - { series: 'rollcall_backup_interval_seconds{job="rollcall", instance="stopped"}', values: '3600x120' }
      - { series: 'rollcall_backup_age_seconds{job="rollcall", instance="never"}', values: 'Inf+0x120' }
      - { series: 'rollcall_backup_interval_seconds{job="rollcall", instance="never"}', values: '3600x120' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 25m }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples: [{ labels: '{alertname="RollcallBackupOverdue", instance="never"}', value: 1 }]
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 100m
        exp_samples:
          - { labels: '{alertname="RollcallBackupOverdue", instance="never"}', value: 1 }
          - { labels: '{alertname="RollcallBackupOverdue", instance="stopped"}', value: 1 }

  - name: agents have vanished, and another agent is elected to count them
    interval: 1m
    input_series:
      - { series: 'rollcall_agents_vanished{job="rollcall", instance="n1"}', values: '0 1 1 0x6 2x2 0x10' }
      - { series: 'rollcall_agents_vanished{job="rollcall", instance="n2"}', values: '0x12 2x10' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="RollcallAgentsVanished"}', value: 1 }]

  - name: an upgrade was not finished
    interval: 4m
    input_series:
      - { series: 'rollcall_build_info{job="rollcall", instance="n1", version="0.2.0"}', values: '1x400' }
      - { series: 'rollcall_build_info{job="rollcall", instance="c1", version="0.1.0"}', values: '1x400' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 23h }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: [{ labels: '{alertname="RollcallMixedVersions"}', value: 1 }]

  - name: a services file stays broken
    interval: 1m
    input_series:
      - { series: 'rollcall_reload_failed{job="rollcall", instance="broken"}', values: '0 1x20' }
      - { series: 'rollcall_reload_failed{job="rollcall", instance="repaired"}', values: '0 1x5 0x15' }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="RollcallReloadFailed", instance="broken"}', value: 1 }]

  - name: services without an agent are not checked
    interval: 1m
    input_series:
      - { series: 'rollcall_external_services_unchecked{job="rollcall", instance="n1"}', values: '0x5 3x15' }
      - { series: 'rollcall_external_services_unchecked{job="rollcall", instance="n2"}', values: '0x20' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="RollcallExternalServicesUnchecked"}', value: 1 }]

  - name: a sync returns in time, and later stays away
    interval: 1m
    input_series:
      - { series: 'rollcall_imports_abandoned{job="rollcall", instance="n1"}', values: '0 1 1 0x4 1x10' }
      - { series: 'rollcall_imports_abandoned{job="rollcall", instance="n2"}', values: '0x18' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 2m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="RollcallSyncGone"}', value: 1 }]

  - name: first the standby replica of a sync loses a side, and then the elected one
    interval: 1m
    input_series:
      - { series: 'rollcall_sync_active{job="rollcall", instance="elected"}', values: '1x30' }
      - { series: 'rollcall_sync_connected{job="rollcall", instance="elected", side="store"}', values: '1x30' }
      - { series: 'rollcall_sync_connected{job="rollcall", instance="elected", side="kubernetes"}', values: '1x15 0x14' }
      - { series: 'rollcall_sync_active{job="rollcall", instance="standby"}', values: '0x30' }
      - { series: 'rollcall_sync_connected{job="rollcall", instance="standby", side="store"}', values: '0x15 1x14' }
      - { series: 'rollcall_sync_connected{job="rollcall", instance="standby", side="kubernetes"}', values: '1x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname, instance, side) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="RollcallSyncDisconnected", instance="standby", side="store"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 19m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 23m
        exp_samples: [{ labels: '{alertname="RollcallSyncStalled"}', value: 1 }]

  - name: Services stay unsynced while another replica is elected
    interval: 1m
    input_series:
      - { series: 'rollcall_sync_problems{job="rollcall", instance="s1"}', values: '2x5 0x9' }
      - { series: 'rollcall_sync_problems{job="rollcall", instance="s2"}', values: '0x5 2x9' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="RollcallSyncProblems"}', value: 1 }]

  - name: a link returns in time, is lost while one agent is cut off, and is removed
    interval: 1m
    input_series:
      - { series: 'rollcall_site_link_up{job="rollcall", instance="n1", site="west"}', values: '1 0 0 1 0x6 stale' }
      - { series: 'rollcall_site_link_up{job="rollcall", instance="n2", site="west"}', values: '1x15' }
      - { series: 'rollcall_site_link_up{job="rollcall", instance="n1", site="north"}', values: '1x15' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 2m }
      - expr: count by (alertname, site) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="RollcallSiteLinkDown", site="west"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 12m }

  - name: a site outgrows its limit
    interval: 1m
    input_series:
      - { series: 'rollcall_site_incomplete{job="rollcall", instance="n1", site="west"}', values: '0x5 1x10' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname, site) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="RollcallSiteIncomplete", site="west"}', value: 1 }]

  - name: one service always fails over, and a second one while a new agent starts
    interval: 1m
    input_series:
      - { series: 'rollcall_failover_services{job="rollcall", instance="n1"}', values: '1x20 2x20 1x5' }
      - { series: 'rollcall_failover_services{job="rollcall", instance="n2"}', values: '_x25 2x16 1x5' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 23m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{ labels: '{alertname="RollcallFailoverActive"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 45m }

  - name: an election passes, and then two agents are cut off while a link is lost
    interval: 1m
    input_series:
      - { series: 'rollcall_unconfirmed_instances{job="rollcall", instance="c1", reason="no-store"}', values: '0 9 0x3 9x9 0' }
      - { series: 'rollcall_unconfirmed_instances{job="rollcall", instance="c2", reason="no-store"}', values: '0 4 0x3 4x9 0' }
      - { series: 'rollcall_unconfirmed_instances{job="rollcall", instance="n1", reason="link-lost"}', values: '3x17' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m }
      - expr: count by (alertname, reason) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{ labels: '{alertname="RollcallListsUnconfirmed", reason="no-store"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 17m }

  - name: certificates of 15 minutes renew themselves, also late, and one for a year is far from its end
    interval: 1m
    input_series:
      - { series: 'rollcall_certificate_expires_soon{job="rollcall", instance="pod", use="connections to members"}', values: '0x17 1x1 0x8 1x1 0x10' }
      - { series: 'rollcall_certificate_expiry_days{job="rollcall", instance="pod", use="connections to members"}', values: '0.01-0.0007x7 0.01-0.0007x11 0.01-0.0007x10 0.01-0.0007x7' }
      - { series: 'rollcall_certificate_expires_soon{job="rollcall", instance="n1", use="client port"}', values: '0x40' }
      - { series: 'rollcall_certificate_expiry_days{job="rollcall", instance="n1", use="client port"}', values: '200x40' }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 38m }

  - name: two certificates of a voter near their end until they are replaced, and that of a sidecar has expired
    interval: 1m
    input_series:
      - { series: 'rollcall_certificate_expires_soon{job="rollcall", instance="n1", use="client port"}', values: '1x15 0x5' }
      - { series: 'rollcall_certificate_expiry_days{job="rollcall", instance="n1", use="client port"}', values: '29x15 365x5' }
      - { series: 'rollcall_certificate_expires_soon{job="rollcall", instance="n1", use="peer port"}', values: '1x15 0x5' }
      - { series: 'rollcall_certificate_expiry_days{job="rollcall", instance="n1", use="peer port"}', values: '12x15 365x5' }
      - { series: 'rollcall_certificate_expires_soon{job="rollcall", instance="app", use="connections to members"}', values: '1x21' }
      - { series: 'rollcall_certificate_expiry_days{job="rollcall", instance="app", use="connections to members"}', values: '-2x21' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="RollcallCertificateExpires", instance="app"}', value: 1 }
          - { labels: '{alertname="RollcallCertificateExpires", instance="n1"}', value: 1 }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{alertname="RollcallCertificateExpires", instance="app"}', value: 1 }]
