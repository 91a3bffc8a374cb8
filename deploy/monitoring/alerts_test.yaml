# promtool test rules alerts_test.yaml
# Each check lists all alerts that fire, so it also shows that a fault raises no other.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a node dies beside another program of the same job
    interval: 1m
    input_series:
      - {series: 'up{job="j", instance="a"}', values: 1 0 1 0x20}
      - {series: 'coffer_build_info{job="j", instance="a"}', values: 1 stale 1 stale}
      - {series: 'up{job="j", instance="other"}', values: 0x23}
    promql_expr_test:
      - expr: &firing sum by (alertname, instance) (ALERTS{alertstate="firing", alertname!="CofferSilent"})
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="CofferNodeDown", instance="a"}', value: 1}]

  - name: a pod restarts, and later disappears
    interval: 1m
    input_series:
      - {series: 'coffer_cluster_absent_voters{job="j", instance="a"}', values: 0 1 1 0 1x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="CofferVoterAbsent"}', value: 1}]

  - name: one clock is fast, one is slow, and one differs only briefly
    interval: 1m
    input_series:
      - {series: 'coffer_clock_skew_seconds{job="j", instance="a"}', values: 0 300x5}
      - {series: 'coffer_clock_skew_seconds{job="j", instance="b"}', values: 0 -300x5}
      - {series: 'coffer_clock_skew_seconds{job="j", instance="c"}', values: 0 0 8 8 0x2}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="CofferClockDiffers", instance="a"}', value: 1}
          - {labels: '{alertname="CofferClockDiffers", instance="b"}', value: 1}

  - name: the database dies, and no leader follows its return
    interval: 1m
    input_series:
      - {series: 'coffer_store_unreachable{job="j", instance="a"}', values: 0 1x9 0x5}
      - {series: 'coffer_leader{job="j", instance="a"}', values: 1 0x15}
      - {series: 'coffer_cluster_absent_voters{job="j", instance="a"}', values: 0 3x9 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="CofferStoreDown"}', value: 1}]
      - expr: *firing
        eval_time: 14m
        exp_samples: [{labels: '{alertname="CofferNoLeader"}', value: 1}]

  - name: one node loses the database
    interval: 1m
    input_series:
      - {series: 'coffer_store_unreachable{job="j", instance="a"}', values: 1x10}
      - {series: 'coffer_store_unreachable{job="j", instance="b"}', values: 0x10}
      - {series: 'coffer_cluster_absent_voters{job="j", instance="a"}', values: 3x10}
      - {series: 'coffer_cluster_absent_voters{job="j", instance="b"}', values: 1x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="CofferVoterAbsent"}', value: 1}]

  - name: a campaign is sold out, and then calls fail
    interval: 1m
    input_series:
      - {series: 'coffer_rpc_requests_total{job="j", instance="a"}', values: 0+100x20}
      - {series: 'coffer_rpc_rejections_total{job="j", instance="a", reason="INSUFFICIENT_BUDGET"}', values: 0+80x20}
      - {series: 'coffer_rpc_rejections_total{job="j", instance="a", reason="UNAVAILABLE"}', values: 0+1x10 20+10x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples: [{labels: '{alertname="CofferCallsFail"}', value: 1}]

  - name: a disk fills
    interval: 1m
    input_series:
      - {series: 'coffer_kv_disk_used_ratio{job="j", instance="a"}', values: 0.8x10 0.9x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: []
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="CofferDiskFilling"}', value: 1}]

  - name: a certificate has 14 days and 10 minutes left, and is then renewed
    interval: 1m
    input_series:
      - {series: 'coffer_certificate_expiry_timestamp_seconds{job="j", instance="a"}', values: 1210200x20 9000000}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="CofferCertificateExpires", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 21m
        exp_samples: []

  - name: a certificate expires after ten minutes, so that scrapes fail, and is renewed three hours later
    interval: 1m
    input_series:
      - {series: 'coffer_certificate_expiry_timestamp_seconds{job="j", instance="a"}', values: 600x9 stale _x179 9000000x5}
      - {series: 'up{job="j", instance="a"}', values: 1x9 0x179 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="CofferCertificateExpires", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="CofferCertificateExpired", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 185m
        exp_samples: [{labels: '{alertname="CofferCertificateExpired", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 191m
        exp_samples: []

  - name: a pod with an expired certificate is replaced
    interval: 1m
    input_series:
      - {series: 'coffer_certificate_expiry_timestamp_seconds{job="j", instance="a"}', values: 0x5 stale}
      - {series: 'up{job="j", instance="a"}', values: 1x5 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="CofferCertificateExpired", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 7m
        exp_samples: []

  - name: a key has 14 days and 10 minutes left, and is renewed after three hours
    interval: 1m
    input_series:
      - {series: 'coffer_key_expiry_timestamp_seconds{job="j", instance="a", tenant="t", key="web", source="api"}', values: 1210200x180 9000000}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="CofferKeyExpires"}', value: 1}]
      - expr: *firing
        eval_time: 180m
        exp_samples: [{labels: '{alertname="CofferKeyExpires"}', value: 1}]
      - expr: *firing
        eval_time: 181m
        exp_samples: []

  - name: a key expires after ten minutes, and its service calls for three more hours
    interval: 1m
    input_series:
      - {series: 'coffer_key_expiry_timestamp_seconds{job="j", instance="a", tenant="t", key="web", source="api"}', values: 600x210}
      - {series: 'coffer_key_refused_timestamp_seconds{job="j", instance="a", tenant="t", key="web", source="api"}', values: _x10 600+60x180 11400x19}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="CofferKeyExpires"}', value: 1}]
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="CofferKeyExpired"}', value: 1}]
      - expr: *firing
        eval_time: 190m
        exp_samples: [{labels: '{alertname="CofferKeyExpired"}', value: 1}]
      - expr: *firing
        eval_time: 201m
        exp_samples: []

  - name: a refused key is revoked
    interval: 1m
    input_series:
      - {series: 'coffer_key_refused_timestamp_seconds{job="j", instance="a", tenant="t", key="web", source="api"}', values: 0+60x5 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="CofferKeyExpired"}', value: 1}]
      - expr: *firing
        eval_time: 6m
        exp_samples: []

  - name: an outage parks events that heal, and later events are given up and retried after three hours
    interval: 1m
    input_series:
      - {series: 'coffer_sink_parked_total{job="j", instance="a", tenant="t", sink="shop"}', values: 0+5x10 50x9 54x200}
      - {series: 'coffer_sink_given_up{job="j", instance="a", tenant="t", sink="shop"}', values: 0x29 1x180 0x5}
      - {series: 'coffer_sink_given_up{job="j", instance="b", tenant="t", sink="shop"}', values: 0x29 1x180 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples: [{labels: '{alertname="CofferEventsParked"}', value: 1}]
      - expr: *firing
        eval_time: 210m
        exp_samples: [{labels: '{alertname="CofferEventsParked"}', value: 1}]
      - expr: *firing
        eval_time: 211m
        exp_samples: []

  - name: a sink is paused for a short maintenance, and later for three hours
    interval: 1m
    input_series:
      - {series: 'coffer_sink_paused{job="j", instance="a", tenant="t", sink="shop"}', values: 1x29 0x9 1x180 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 29m
        exp_samples: []
      - expr: *firing
        eval_time: 101m
        exp_samples: [{labels: '{alertname="CofferSinkPaused"}', value: 1}]
      - expr: *firing
        eval_time: 220m
        exp_samples: [{labels: '{alertname="CofferSinkPaused"}', value: 1}]
      - expr: *firing
        eval_time: 221m
        exp_samples: []

  - name: a node gets its backup after three hours
    interval: 1m
    input_series:
      - {series: 'coffer_backup_missing{job="j", instance="a"}', values: 1x180 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples: [{labels: '{alertname="CofferNoBackup", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 180m
        exp_samples: [{labels: '{alertname="CofferNoBackup", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 181m
        exp_samples: []

  - name: hourly snapshots are uploaded, but three times the old ones cannot be deleted
    interval: 1m
    input_series:
      - {series: 'coffer_snapshot_failures_total{job="j", instance="a"}', values: 0x59 1x59 2x59 3x130}
      - {series: 'coffer_snapshot_age_seconds{job="j", instance="a"}', values: 1800x310}
      - {series: 'coffer_snapshot_interval_seconds{job="j", instance="a"}', values: 3600x310}
    promql_expr_test:
      - expr: *firing
        eval_time: 59m
        exp_samples: []
      - expr: *firing
        eval_time: 61m
        exp_samples: [{labels: '{alertname="CofferBackupFailing", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 179m
        exp_samples: [{labels: '{alertname="CofferBackupFailing", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 305m
        exp_samples: []

  - name: one restored store takes over its backup's location, and another does not
    interval: 1m
    input_series:
      - {series: 'coffer_backup_not_owner{job="j", instance="a"}', values: 1 0x10}
      - {series: 'coffer_backup_not_owner{job="j", instance="b"}', values: 1x11}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="CofferBackupNotOwner", instance="b"}', value: 1}]

  - name: a flash sale is flooded for five minutes, and a later burst loses a few carts
    interval: 1m
    input_series:
      - {series: 'coffer_rpc_shed_total{job="j", instance="a", kind="hold"}', values: 0 0+3000x5 15000x9 15030x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="CofferRefusingCarts"}', value: 1}]
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="CofferRefusingCarts"}', value: 1}]
      - expr: *firing
        eval_time: 8m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples: []
