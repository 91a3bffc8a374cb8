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
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersilent

      - alert: CofferNoLeader
        expr: sum by (job) (coffer_leader) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: No node leads, so expired holds do not return and ledgers are not proved.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffernoleader

      - alert: CofferMoneyOverdue
        expr: max by (job) (coffer_expiry_oldest_overdue_seconds) > 60
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Money has been due back in its budget for {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffermoneyoverdue

      - alert: CofferLedgerDiffers
        expr: coffer_integrity_differences > 0 and coffer_leader == 1
        labels: {severity: page}
        annotations:
          summary: A ledger does not agree with itself in {{ $value }} places; the log of {{ $labels.instance }} names them.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferledgerdiffers

      - alert: CofferLedgerUnproved
        expr: coffer_integrity_last_pass_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The last complete look at the ledgers began {{ $value | humanizeDuration }} ago.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferledgerunproved

      - alert: CofferScannerFails
        expr: increase(coffer_scanner_failed_passes_total[10m]) > 0 and coffer_scanner_last_pass_seconds > 600
        labels: {severity: ticket}
        annotations:
          summary: The {{ $labels.scanner }} scanner of {{ $labels.instance }} has completed no pass for ten minutes.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferscannerfails

      - alert: CofferOrdersNotCompared
        expr: coffer_reconcile_behind_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: For {{ $value | humanizeDuration }} not all orders were compared with what is said of them.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferordersnotcompared

      - alert: CofferArchiveFails
        expr: increase(coffer_archive_failed_passes_total[1h]) > 10
        labels: {severity: ticket}
        annotations:
          summary: Old entries do not get from {{ $labels.instance }} to the archive.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferarchivefails

      - alert: CofferOrdersGone
        expr: increase(coffer_archive_gone_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} commands came after their orders had left for the archive."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferordersgone

      - alert: CofferDiskFaults
        expr: increase(coffer_kv_read_faults_total[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: The disk of {{ $labels.instance }} does not give what the store has on it.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferdiskfaults

      - alert: CofferStoreSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(coffer_execute_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: One command in a hundred takes longer than {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstoreslow

      - alert: CofferBenefitsSkipped
        expr: sum by (job) (increase(coffer_skipped_benefits_total[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: Orders go without their benefit, since the store was not available.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferbenefitsskipped

      - alert: CofferOverloaded
        expr: sum by (job) (rate(coffer_overloaded_total[5m])) - sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Nodes refuse {{ $value | humanize }} commands a second because they are full.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferoverloaded

      - alert: CofferTenantAtLimit
        expr: sum by (job) (rate(coffer_tenant_limited_total[5m])) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A tenant sends {{ $value | humanize }} commands a second more than its part of a node.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffertenantatlimit

      - alert: CofferSinkBehind
        expr: max by (job, tenant, sink) (coffer_sink_lag_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Sink {{ $labels.sink }} of tenant {{ $labels.tenant }} is {{ $value | humanizeDuration }} behind.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffersinkbehind

      - alert: CofferEventsParked
        expr: sum by (job, tenant, sink) (increase(coffer_sink_parked_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: The receiver of sink {{ $labels.sink }} of tenant {{ $labels.tenant }} refuses events.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffereventsparked

      - alert: CofferMoneyWrong
        expr: max by (job, kind) (coffer_cases_open{severity="critical"}) > 0
        labels: {severity: page}
        annotations:
          summary: Money is wrong, or the ledger is, in {{ $value }} cases of kind {{ $labels.kind }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffermoneywrong

      - alert: CofferCasesWait
        expr: max by (job, kind) (coffer_cases_open{severity="warning"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} cases of kind {{ $labels.kind }} wait for a person."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercaseswait

      - alert: CofferPaymentsUnknown
        expr: max by (job, tenant, channel) (coffer_payments{state="unknown"}) > 20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Nobody knows what became of {{ $value }} payments of tenant {{ $labels.tenant }} through {{ $labels.channel }}.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferpaymentsunknown

      - alert: CofferCallersUnusual
        expr: sum by (job, kind) (coffer_callers_unusual) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} tenants or customers send more commands than usual that are nothing new: {{ $labels.kind }}."
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#coffercallersunusual

      - alert: CofferClockJumped
        expr: increase(coffer_clock_jumps_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} jumped.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferclockjumped

      - alert: CofferStoreQuiet
        expr: max by (job) (coffer_store_quiet) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The store is a copy that sends nothing to others.
          runbook_url: https://github.com/coffer-ledger/coffer/blob/main/docs/operate/alerts.md#cofferstorequiet
