# Alert rules for Prometheus (rule_files). docs/operate/alerts.md has a runbook entry for each.
# Severity "page" needs attention now, and "ticket" within the day.
#
# These signals have no rule, but help to find a cause:
#   coffer_rpc_memory_bytes near coffer_rpc_memory_limit_bytes, or a rising coffer_connections_closed_total:
#     callers exhaust memory or connections.
#   coffer_kv_unknown_total: the cluster or the network is failing.
#   coffer_kv_conflicts_total above a tenth of coffer_kv_commits_total: nodes compete for buckets; check cluster.advertise.
#   coffer_kv_too_old_total or coffer_kv_throttled_total: FoundationDB is behind or saturated, or the node lacks CPU.
#   coffer_kv_transactions at 128: the node is waiting for FoundationDB.
#   coffer_cluster_nodes differs between nodes, or coffer_forwarded_ran_here_total rises outside an upgrade:
#     nodes cannot reach each other.
#   coffer_share_in_transit_minor stays above 0: a transfer to another region does not arrive.
#   In FoundationDB's "status json": data.state.healthy, qos.performance_limited_by and latency_probe.
groups:
  - name: coffer
    rules:
      - alert: CofferSilent
        expr: absent(coffer_build_info)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Prometheus cannot scrape any Coffer node.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersilent

      - alert: CofferNodeDown
        expr: up == 0 and on (job, instance) max_over_time(coffer_build_info[1d])
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Prometheus cannot scrape the node {{ $labels.instance }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernodedown

      # This also finds a pod that Kubernetes cannot schedule, which Prometheus does not try to scrape.
      - alert: CofferVoterAbsent
        expr: min by (job) (coffer_cluster_absent_voters) > 0 unless min by (job) (coffer_store_unreachable) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The cluster lacks {{ $value }} of its voting nodes.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffervoterabsent

      - alert: CofferStoreDown
        expr: min by (job) (coffer_store_unreachable) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: No node reaches the database, so all commands fail.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstoredown

      - alert: CofferCallsFail
        expr: sum by (job) (rate(coffer_rpc_rejections_total{reason=~"UNAVAILABLE|OUTCOME_UNKNOWN|INTERNAL|CORRUPT"}[2m])) / sum by (job) (rate(coffer_rpc_requests_total[2m])) > 0.05
        for: 3m
        labels: {severity: page}
        annotations:
          summary: More than one call in twenty fails because of a node or the store.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercallsfail

      - alert: CofferDiskFilling
        expr: max by (job) (coffer_kv_disk_used_ratio) > 0.85
        for: 5m
        labels: {severity: page}
        annotations:
          summary: A disk of the store is {{ $value | humanizePercentage }} full.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferdiskfilling

      - alert: CofferCertificateExpires
        expr: coffer_certificate_expiry_timestamp_seconds - time() > 0 < 14 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The certificate of {{ $labels.instance }}, or its CA, has less than 14 days left.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercertificateexpires

      # Prometheus rejects the certificate too, so the rule uses the last value that it has scraped from a current target.
      - alert: CofferCertificateExpired
        expr: last_over_time(coffer_certificate_expiry_timestamp_seconds[7d]) <= time() and on (job, instance) up
        labels: {severity: page}
        annotations:
          summary: The certificate of {{ $labels.instance }}, or its CA, has expired.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercertificateexpired

      - alert: CofferKeyExpires
        expr: max by (job, tenant, key, source) (coffer_key_expiry_timestamp_seconds) - time() > 0 < 14 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Key {{ $labels.key }} of tenant {{ $labels.tenant }} is in use, and expires in {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferkeyexpires

      - alert: CofferKeyExpired
        expr: time() - max by (job, tenant, key, source) (coffer_key_refused_timestamp_seconds) < 600
        labels: {severity: page}
        annotations:
          summary: Calls with key {{ $labels.key }} of tenant {{ $labels.tenant }} are refused, because their token has expired.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferkeyexpired

      - alert: CofferNoLeader
        expr: sum by (job) (coffer_leader) == 0 unless min by (job) (coffer_store_unreachable) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: The cluster has no leader, so expired holds are not released and ledgers are not verified.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernoleader

      - alert: CofferNodeWithdrawn
        expr: avg_over_time(coffer_node_withdrawn[10m]) > 0.3
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: The node {{ $labels.instance }} leaves work to its peers, which reach the {{ $labels.cause }} better.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernodewithdrawn

      - alert: CofferMoneyOverdue
        expr: max by (job) (coffer_expiry_oldest_overdue_seconds) > 60
        for: 2m
        labels: {severity: page}
        annotations:
          summary: The release of an expired hold is overdue by {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffermoneyoverdue

      - alert: CofferLedgerDiffers
        expr: coffer_integrity_differences > 0 and coffer_leader == 1
        labels: {severity: page}
        annotations:
          summary: The integrity scanner found {{ $value }} ledger inconsistencies; see the open cases.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferledgerdiffers

      - alert: CofferLedgerUnproved
        expr: coffer_integrity_last_pass_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The last completed integrity pass began {{ $value | humanizeDuration }} ago.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferledgerunproved

      - alert: CofferScannerFails
        expr: increase(coffer_scanner_failed_passes_total[10m]) > 0 and coffer_scanner_last_pass_seconds > 600
        labels: {severity: ticket}
        annotations:
          summary: The {{ $labels.scanner }} scanner of {{ $labels.instance }} has completed no pass for ten minutes.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferscannerfails

      - alert: CofferFollowerBehind
        expr: max by (job, follower) (coffer_follower_lag_seconds{follower!="relay"}) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The {{ $labels.follower }} follower has had a backlog for {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferfollowerbehind

      - alert: CofferOrdersNotCompared
        expr: coffer_reconcile_behind_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Order reconciliation has had a backlog for {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferordersnotcompared

      - alert: CofferArchiveFails
        expr: increase(coffer_archive_failed_passes_total[1h]) > 10
        labels: {severity: ticket}
        annotations:
          summary: Archiving is failing on {{ $labels.instance }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferarchivefails

      - alert: CofferArchiveBehind
        expr: max by (job) (coffer_archive_lag_seconds) > 21600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Old data has waited {{ $value | humanizeDuration }} for the archive, so the store keeps growing.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferarchivebehind

      - alert: CofferOrdersGone
        expr: increase(coffer_archive_gone_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} commands were rejected because their orders had been archived."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferordersgone

      - alert: CofferDiskFaults
        expr: increase(coffer_kv_read_faults_total[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: Disk reads are failing on {{ $labels.instance }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferdiskfaults

      - alert: CofferStoreSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(coffer_execute_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: The p99 command latency is {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstoreslow

      - alert: CofferBenefitsSkipped
        expr: sum by (job) (increase(coffer_skipped_benefits_total[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: Benefits were skipped because the store was unavailable.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbenefitsskipped

      - alert: CofferOverloaded
        expr: sum by (job) (rate(coffer_overloaded_total[5m])) - sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Nodes are rejecting {{ $value | humanize }} commands per second because they are overloaded.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferoverloaded

      - alert: CofferRefusingCarts
        expr: sum by (job) (rate(coffer_rpc_shed_total[2m])) > 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: Nodes are refusing {{ $value | humanize }} new carts, checks or charges per second, and the clients may be refusing many more.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferrefusingcarts

      - alert: CofferTenantAtLimit
        expr: sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Nodes are rejecting {{ $value | humanize }} commands per second because a tenant is over its limit.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffertenantatlimit

      - alert: CofferSinkBehind
        expr: max by (job, tenant, sink) (coffer_sink_lag_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Sink {{ $labels.sink }} of tenant {{ $labels.tenant }} is {{ $value | humanizeDuration }} behind.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersinkbehind

      - alert: CofferEventsParked
        expr: max by (job, tenant, sink) (coffer_sink_given_up) == 1
        labels: {severity: ticket}
        annotations:
          summary: Sink {{ $labels.sink }} of tenant {{ $labels.tenant }} has events that wait for a person to retry or skip them.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffereventsparked

      - alert: CofferSinkPaused
        expr: max by (job, tenant, sink) (coffer_sink_paused) == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Sink {{ $labels.sink }} of tenant {{ $labels.tenant }} is paused, so its events wait for a person to resume it.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersinkpaused

      - alert: CofferMoneyWrong
        expr: max by (job, kind) (coffer_cases_open{severity="critical"}) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} critical cases of kind {{ $labels.kind }} are open."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffermoneywrong

      - alert: CofferCasesWait
        expr: max by (job, kind) (coffer_cases_open{severity="warning"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} cases of kind {{ $labels.kind }} need manual review."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercaseswait

      - alert: CofferPaymentsUnknown
        expr: max by (job, tenant, channel) (coffer_payments{state="unknown"}) > 20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} payments of tenant {{ $labels.tenant }} on channel {{ $labels.channel }} have an unknown outcome."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferpaymentsunknown

      - alert: CofferCallersUnusual
        expr: sum by (job, kind) (coffer_callers_unusual) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} tenants or customers are sending more duplicate commands than usual: {{ $labels.kind }}."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercallersunusual

      - alert: CofferClockJumped
        expr: increase(coffer_clock_jumps_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} jumped.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferclockjumped

      - alert: CofferClockDiffers
        expr: coffer_clock_skew_seconds != 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} differs from those of the other nodes by {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferclockdiffers

      - alert: CofferStoreQuiet
        expr: max by (job) (coffer_store_quiet) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The store is a restored copy in standby, refuses new spending and makes no outbound calls.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstorequiet

      - alert: CofferNoFaultTolerance
        expr: min by (job) (coffer_kv_fault_tolerance) < 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: FoundationDB would not survive the loss of one more machine.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernofaulttolerance

      - alert: CofferStandbyBlocksCommits
        expr: max by (job) (coffer_kv_standby_blocked) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: No command succeeds, because PostgreSQL's synchronous standby does not confirm commits.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstandbyblockscommits

      - alert: CofferNoBackup
        expr: coffer_backup_missing == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no backup, so a lost disk would lose the ledger."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernobackup

      - alert: CofferSnapshotOld
        expr: coffer_snapshot_age_seconds > 2 * (coffer_snapshot_interval_seconds > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has uploaded no snapshot for two intervals."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersnapshotold

      # A refused deletion counts only once per backup.interval, so the range covers two default intervals.
      - alert: CofferBackupFailing
        expr: increase(coffer_snapshot_failures_total[2h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has failed to upload a snapshot or to delete old ones."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbackupfailing

      - alert: CofferBackupLagging
        expr: coffer_backup_lag_seconds > 30
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The continuous backup of {{ $labels.instance }} is behind, so a lost disk would lose more than seconds."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbackuplagging

      - alert: CofferBackupNotOwner
        expr: coffer_backup_not_owner == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is live, but a restore would not choose its backup."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbackupnotowner

      - alert: CofferBackupOld
        expr: min by (job) (coffer_kv_backup_age_seconds) > 600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: No FoundationDB backup can restore a point within the last ten minutes.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbackupold

      - alert: CofferRegionUnreachable
        expr: max by (job, region) (coffer_region_unreachable) == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Region {{ $labels.region }} does not respond, so freezes, revocations and funds do not reach it.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferregionunreachable

      - alert: CofferRegionBehind
        expr: max by (job) (coffer_kv_region_lag_seconds) > 5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: FoundationDB's second region is down or more than five seconds behind.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferregionbehind
