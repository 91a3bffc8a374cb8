# Alert rules for Prometheus (rule_files). docs/operate/alerts.md has a runbook entry for each.
# Severity "page" needs attention now, and "ticket" within the day.
groups:
  - name: coffer
    rules:
      - alert: CofferSilent
        expr: absent(coffer_build_info)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: No node of Coffer answers Prometheus.

      - alert: CofferNoLeader
        expr: sum by (job) (coffer_leader) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: No node leads, so expired holds do not return and ledgers are not proved.

      - alert: CofferMoneyOverdue
        expr: max by (job) (coffer_expiry_oldest_overdue_seconds) > 60
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Money has been due back in its budget for {{ $value | humanizeDuration }}.

      - alert: CofferLedgerDiffers
        expr: coffer_integrity_differences > 0 and coffer_leader == 1
        labels: {severity: page}
        annotations:
          summary: A ledger does not agree with itself in {{ $value }} places; the log of {{ $labels.instance }} names them.

      - alert: CofferLedgerUnproved
        expr: coffer_integrity_last_pass_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The last complete look at the ledgers began {{ $value | humanizeDuration }} ago.

      - alert: CofferScannerFails
        expr: increase(coffer_scanner_failed_passes_total[10m]) > 0 and coffer_scanner_last_pass_seconds > 600
        labels: {severity: ticket}
        annotations:
          summary: The {{ $labels.scanner }} scanner of {{ $labels.instance }} has completed no pass for ten minutes.

      - alert: CofferOrdersNotCompared
        expr: coffer_reconcile_behind_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: For {{ $value | humanizeDuration }} not all orders were compared with what is said of them.

      - alert: CofferArchiveFails
        expr: increase(coffer_archive_failed_passes_total[1h]) > 10
        labels: {severity: ticket}
        annotations:
          summary: Old entries do not get from {{ $labels.instance }} to the archive.

      - alert: CofferOrdersGone
        expr: increase(coffer_archive_gone_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} commands came after their orders had left for the archive."

      - alert: CofferDiskFaults
        expr: increase(coffer_kv_read_faults_total[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: The disk of {{ $labels.instance }} does not give what the store has on it.

      - alert: CofferStoreSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(coffer_execute_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: One command in a hundred takes longer than {{ $value | humanizeDuration }}.

      - alert: CofferBenefitsSkipped
        expr: sum by (job) (increase(coffer_skipped_benefits_total[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: Orders go without their benefit, since the store was not available.

      - alert: CofferOverloaded
        expr: sum by (job) (rate(coffer_overloaded_total[5m])) - sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Nodes refuse {{ $value | humanize }} commands a second because they are full.

      - alert: CofferTenantAtLimit
        expr: sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A tenant sends {{ $value | humanize }} commands a second more than its part of a node.

      - alert: CofferSinkBehind
        expr: max by (job, tenant, sink) (coffer_sink_lag_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Sink {{ $labels.sink }} of tenant {{ $labels.tenant }} is {{ $value | humanizeDuration }} behind.

      - alert: CofferEventsParked
        expr: sum by (job, tenant, sink) (increase(coffer_sink_parked_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: The receiver of sink {{ $labels.sink }} of tenant {{ $labels.tenant }} refuses events.

      - alert: CofferMoneyWrong
        expr: max by (job, kind) (coffer_cases_open{severity="critical"}) > 0
        labels: {severity: page}
        annotations:
          summary: Money is wrong, or the ledger is, in {{ $value }} cases of kind {{ $labels.kind }}.

      - alert: CofferCasesWait
        expr: max by (job, kind) (coffer_cases_open{severity="warning"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} cases of kind {{ $labels.kind }} wait for a person."

      - alert: CofferPaymentsUnknown
        expr: max by (job, tenant, channel) (coffer_payments{state="unknown"}) > 20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Nobody knows what became of {{ $value }} payments of tenant {{ $labels.tenant }} through {{ $labels.channel }}.

      - alert: CofferCallersUnusual
        expr: sum by (job, kind) (coffer_callers_unusual) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} tenants or customers send more commands than usual that are nothing new: {{ $labels.kind }}."

      - alert: CofferClockJumped
        expr: increase(coffer_clock_jumps_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} jumped.

      - alert: CofferStoreQuiet
        expr: max by (job) (coffer_store_quiet) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The store is a copy that sends nothing to others.
