# For `promtool test rules`: each alert fires when it should, and a healthy cluster raises none.
rule_files: [../../../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a busy and healthy cluster, with one election and scrapes at different moments
    interval: 1m
    input_series:
      - {series: 'up{job="quorate", instance="a"}', values: 1x30}
      - {series: 'up{job="other", instance="z"}', values: 0x30}
      - {series: 'quorate_is_leader{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_is_leader{job="quorate", instance="b"}', values: 0x30}
      - {series: 'quorate_ready{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_voters{job="quorate", instance="a"}', values: 3x30}
      - {series: 'quorate_spare_voters{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_members_changing{job="quorate", instance="a"}', values: 0x30}
      - {series: 'quorate_members_changing{job="quorate", instance="b"}', values: 1x30}
      - {series: 'quorate_voters{job="quorate-alone", instance="y"}', values: 1x30}
      - {series: 'quorate_spare_voters{job="quorate-alone", instance="y"}', values: 0x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a"}', values: 1x19 2x10}
      - {series: 'quorate_log_bytes{job="quorate", instance="a"}', values: 79x30}
      - {series: 'quorate_value_bytes{job="quorate", instance="a"}', values: 79x30}
      - {series: 'quorate_value_limit_bytes{job="quorate", instance="a"}', values: 100x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="0.25"}', values: 0+1000x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="1"}', values: 0+1000x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="+Inf"}', values: 0+1000x30}
      - {series: 'quorate_log_limit_bytes{job="quorate", instance="a"}', values: 100x30}
      - {series: 'quorate_applied_index{job="quorate", instance="a"}', values: 250000+1000000x30}
      - {series: 'quorate_applied_index{job="quorate", instance="b"}', values: 0+1000000x30}
      - {series: 'quorate_certificate_left_seconds{job="quorate", instance="a"}', values: 1300000-60x30}
      - {series: 'quorate_rules_last_reload_successful{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_calls_total{job="quorate", instance="a", door="http"}', values: 0+50x30}
      - {series: 'quorate_reads_total{job="quorate", instance="a", door="http"}', values: 0+50x30}
      - {series: 'quorate_failures_total{job="quorate", instance="a", door="http"}', values: 0+4x30}
      - {series: 'quorate_disk_free_bytes{job="quorate", instance="a"}', values: 1100000000x30}
      - {series: 'quorate_disk_size_bytes{job="quorate", instance="a"}', values: 10000000000x30}
      - {series: 'quorate_refused_connections_total{job="quorate", instance="a"}', values: 7x30}
      - {series: 'quorate_disk_damage_total{job="quorate", instance="a"}', values: 0x30}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}

  - name: a replacement that does not end, while the lead moves
    interval: 1m
    input_series:
      - {series: 'quorate_is_leader{job="quorate", instance="a"}', values: 1x26 0x3}
      - {series: 'quorate_is_leader{job="quorate", instance="b"}', values: 0x26 1x3}
      - {series: 'quorate_members_changing{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_members_changing{job="quorate", instance="b"}', values: 1x30}
      - {series: 'quorate_voters{job="quorate", instance="a"}', values: 3x30}
      - {series: 'quorate_spare_voters{job="quorate", instance="a"}', values: 0x26 stale}
      - {series: 'quorate_spare_voters{job="quorate", instance="b"}', values: _x27 0x3}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateHasNoRedundancy"}', value: 1}
          - {labels: '{alertname="QuorateMemberChangeIsStuck"}', value: 1}

  - name: everything is wrong somewhere
    interval: 1m
    input_series:
      - {series: 'up{job="quorate-dark", instance="x"}', values: 0x30}
      - {series: 'quorate_is_leader{job="quorate", instance="a"}', values: 0x30}
      - {series: 'quorate_ready{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_ready{job="quorate", instance="b"}', values: 0x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a"}', values: 0+1x30}
      - {series: 'quorate_log_bytes{job="quorate", instance="a"}', values: 81x30}
      - {series: 'quorate_value_bytes{job="quorate", instance="a"}', values: 81x30}
      - {series: 'quorate_value_limit_bytes{job="quorate", instance="a"}', values: 100x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="0.25"}', values: 0+900x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="1"}', values: 0+1000x30}
      - {series: 'quorate_sync_seconds_bucket{job="quorate", instance="a", le="+Inf"}', values: 0+1000x30}
      - {series: 'quorate_log_limit_bytes{job="quorate", instance="a"}', values: 100x30}
      - {series: 'quorate_applied_index{job="quorate", instance="a"}', values: 0+10x30}
      - {series: 'quorate_applied_index{job="quorate", instance="b"}', values: 5x30}
      - {series: 'quorate_certificate_left_seconds{job="quorate", instance="a"}', values: 1200000-60x30}
      - {series: 'quorate_rules_last_reload_successful{job="quorate", instance="a"}', values: 1x9 0x20}
      - {series: 'quorate_calls_total{job="quorate", instance="a", door="http"}', values: 0+50x30}
      - {series: 'quorate_reads_total{job="quorate", instance="a", door="http"}', values: 0+50x30}
      - {series: 'quorate_failures_total{job="quorate", instance="a", door="http"}', values: 0+6x30}
      - {series: 'quorate_disk_free_bytes{job="quorate", instance="a"}', values: 900000000x30}
      - {series: 'quorate_disk_size_bytes{job="quorate", instance="a"}', values: 10000000000x30}
      - {series: 'quorate_refused_connections_total{job="quorate", instance="a"}', values: 0+1x30}
      - {series: 'quorate_budget_refusals_total{job="quorate", instance="a", budget="keys"}', values: 0+1x30}
      - {series: 'quorate_disk_damage_total{job="quorate", instance="a"}', values: 0x9 1x20}
      - {series: 'quorate_verdict{job="quorate", instance="a", state="serving"}', values: 1x30}
      - {series: 'quorate_verdict{job="quorate", instance="a", state="in_doubt"}', values: 0x30}
      - {series: 'quorate_verdict{job="quorate", instance="b", state="in_doubt"}', values: 1x30}
      - {series: 'quorate_verdict_warns{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_member_forked{job="quorate", instance="a", member="b"}', values: 0x9 1x20}
      - {series: 'quorate_member_state_differs{job="quorate", instance="a", member="b"}', values: 0x9 1x20}
      - {series: 'quorate_member_state_differs{job="quorate", instance="a", member="c"}', values: 0x30}
    promql_expr_test:
      - expr: count by (alertname, job, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateDiskIsDamaged", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateServerNeedsRepair", job="quorate", instance="b"}', value: 1}
          - {labels: '{alertname="QuorateServerWarns", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateLogHasForked", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateBudgetIsUsedUp", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateSyncsAreSlow", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateKeyStoreIsNearlyFull", job="quorate"}', value: 1}
          - {labels: '{alertname="QuorateStateDiffers", job="quorate", member="b"}', value: 1}
          - {labels: '{alertname="QuorateHasNoLeader", job="quorate"}', value: 1}
          - {labels: '{alertname="QuorateHasNoLeader", job="quorate-dark"}', value: 1}
          - {labels: '{alertname="QuorateServerIsDown", job="quorate-dark", instance="x"}', value: 1}
          - {labels: '{alertname="QuorateServerIsNotReady", job="quorate", instance="b"}', value: 1}
          - {labels: '{alertname="QuorateElectsOften", job="quorate"}', value: 1}
          - {labels: '{alertname="QuorateLogIsNearlyFull", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateFollowerIsBehind", job="quorate", instance="b"}', value: 1}
          - {labels: '{alertname="QuorateCertificateExpires", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateRulesAreStale", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateRequestsFail", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateDiskIsNearlyFull", job="quorate", instance="a"}', value: 1}
          - {labels: '{alertname="QuorateRefusesConnections", job="quorate", instance="a"}', value: 1}

  - name: a healthy host that is drained, and whose groups have each had one election
    interval: 1m
    input_series:
      - {series: 'quorate_groups{job="quorate", instance="a", state="serving"}', values: 100x24 0x5}
      - {series: 'quorate_groups_changing{job="quorate", instance="a"}', values: 0 2x29}
      - {series: 'quorate_groups_versions{job="quorate", instance="a"}', values: 0+3x30}
      - {series: 'quorate_groups{job="quorate", instance="a", state="catching_up"}', values: 0x30}
      - {series: 'quorate_groups_without_leader{job="quorate", instance="a"}', values: 0x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a"}', values: 100x19 200x10}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}

  - name: the summary of a host in trouble
    interval: 1m
    input_series:
      - {series: 'quorate_groups{job="quorate", instance="a", state="catching_up"}', values: 10x30}
      - {series: 'quorate_groups_without_leader{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_groups_without_redundancy{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_groups_behind{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_groups_versions{job="quorate", instance="a"}', values: 7x30}
      - {series: 'quorate_groups_failures_total{job="quorate", instance="a"}', values: 0+1x30}
      - {series: 'quorate_groups_changing{job="quorate", instance="a"}', values: 1x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a"}', values: 0+10x30}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateHasNoLeader"}', value: 1}
          - {labels: '{alertname="QuorateHasNoRedundancy"}', value: 1}
          - {labels: '{alertname="QuorateMemberChangeIsStuck"}', value: 1}
          - {labels: '{alertname="QuorateServerNeedsRepair"}', value: 1}
          - {labels: '{alertname="QuorateElectsOften"}', value: 1}
          - {labels: '{alertname="QuorateFollowerIsBehind"}', value: 1}

  - name: groups that are scraped one by one are not compared with each other
    interval: 1m
    input_series:
      - {series: 'quorate_is_leader{job="quorate", instance="a", group="x"}', values: 1x30}
      - {series: 'quorate_is_leader{job="quorate", instance="a", group="y"}', values: 0x30}
      - {series: 'quorate_applied_index{job="quorate", instance="a", group="x"}', values: 900x30}
      - {series: 'quorate_applied_index{job="quorate", instance="a", group="y"}', values: 5x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a", group="x"}', values: 1x30}
      - {series: 'quorate_leader_changes_total{job="quorate", instance="a", group="y"}', values: 0+1x30}
    promql_expr_test:
      - expr: 'count by (alertname, group) (ALERTS)'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateHasNoLeader", group="y"}', value: 1}
          - {labels: '{alertname="QuorateElectsOften", group="y"}', value: 1}
