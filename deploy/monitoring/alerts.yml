# Alert rules for Prometheus. They take each job whose name begins with "quorate" for one cluster,
# or for the hosts of some groups. The metrics that begin with "quorate_groups" are those of a host's summary.
# For an embedded service, use quoratectl where a description says lockctl.
groups:
  - name: quorate
    rules:
      - alert: QuorateHasNoLeader
        # The second part also fires when no server answers at all. The third also fires for a host that is
        # cut off, since a summary cannot tell whether its groups are led elsewhere.
        expr: >-
          max by (job, group) (quorate_is_leader) == 0 or max by (job) (up{job=~"quorate.*"}) == 0
          or max by (job) (quorate_groups_without_leader) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A cluster or group of {{ $labels.job }} has no leader, so it takes no calls and grants no locks."
          description: Bring a majority of the servers back. `lockctl status` shows which ones answer.

      - alert: QuorateServerIsDown
        expr: up{job=~"quorate.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer, or refuses to be scraped."
          description: The cluster bears one failure less. Read the server's log, and start it again.

      - alert: QuorateServerIsNotReady
        expr: >-
          quorate_ready == 0 and on (job, group) max by (job, group) (quorate_ready) == 1
          or quorate_ready == 0 and on (job, instance) quorate_groups
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but cannot serve while others can."
          description: Its /readyz gives the reason. Most often it cannot reach the other servers.

      - alert: QuorateServerNeedsRepair
        # A host restarts its groups, so one that keeps failing may serve in between.
        expr: >-
          quorate_verdict{state!~"serving|waiting|catching_up"} == 1
          or label_replace(increase(quorate_groups_failures_total[2m]) > 0, "state", "failed", "", "")
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The verdict of {{ $labels.instance }} is {{ $labels.state }}."
          description: "`lockctl status` gives the reason and the next step."

      - alert: QuorateServerWarns
        expr: quorate_verdict_warns == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves, but has found something that needs an operator."
          description: "`lockctl status` gives the reason and the next step."

      - alert: QuorateHasNoRedundancy
        # Only the leader has the first metric, so the labels of its instance must go.
        expr: >-
          min by (job, group) (quorate_spare_voters) <= 0 and max by (job, group) (quorate_voters) > 1
          or sum by (job) (quorate_groups_without_redundancy) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "One more failure stops {{ $labels.job }}."
          description: "`lockctl member ls` shows who is down or behind. Start it, or use `lockctl member replace`."

      - alert: QuorateMemberChangeIsStuck
        # A server that is cut off may never hear of the end of a change, so the leader's view counts.
        expr: >-
          max by (job, group) (quorate_members_changing and quorate_is_leader == 1) == 1
          or sum by (job) (quorate_groups_changing) > 0 unless sum by (job) (changes(quorate_groups_versions[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A server has been joining or leaving {{ $labels.job }} for 15 minutes, and other changes must wait."
          description: "`lockctl member ls` shows which. Start a server that is to join, or use `lockctl member remove`."

      - alert: QuorateElectsOften
        # For a host's summary, that is on average over its groups, of which it may just have been drained.
        expr: >-
          max by (job, group) (
            increase(quorate_leader_changes_total[15m])
              / on (job, instance) clamp_min(sum by (job, instance) (max_over_time(quorate_groups[15m])), 1)
            or on (job, instance) increase(quorate_leader_changes_total[15m])) > 4
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had more than four new leaders in 15 minutes."
          description: Look for slow disks, starved processors or lost packets. The servers' logs report slow turns.

      - alert: QuorateLogIsNearlyFull
        expr: quorate_log_bytes / (quorate_log_limit_bytes > 0) > 0.8
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The log of {{ $labels.instance }} is more than 80 % full, and a full one grants no locks."
          description: See in its log why snapshots do not cut it, or start the servers with a larger --log-max.

      - alert: QuorateFollowerIsBehind
        # Servers are scraped at different moments, so equal ones can differ by a whole interval of commands.
        expr: >-
          quorate_applied_index < on (job, group) group_left max by (job, group) (quorate_applied_index offset 1m)
          or quorate_groups_behind > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks commands that another server had a minute ago."
          description: Look at its disk and its network. Its stale reads are out of date.

      - alert: QuorateCertificateExpires
        expr: quorate_certificate_left_seconds < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in less than 14 days."
          description: Put a new one into the folder of --tls. The server reads it without a restart.

      - alert: QuorateRulesAreStale
        expr: quorate_rules_last_reload_successful == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its access file, and goes on with older rules."
          description: Revoked tokens still work there, and it would not start again. Its log says what is wrong.

      - alert: QuorateRequestsFail
        expr: |
          sum by (job, group, instance) (rate(quorate_failures_total[5m]))
            / sum by (job, group, instance) (rate(quorate_calls_total[5m]) + rate(quorate_reads_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the requests at the doors of {{ $labels.instance }} fail."
          description: They meet no leader, a bound or a timeout. The errors that clients get say which.

      - alert: QuorateDiskIsNearlyFull
        expr: quorate_disk_free_bytes / quorate_disk_size_bytes < 0.1 or quorate_disk_free_bytes < 2 ^ 29
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 10 % or 512 MiB free."
          description: Make room. A server ends when its disk is nearly full.

      - alert: QuorateDiskIsDamaged
        expr: quorate_disk_damage_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found bad blocks on its disk since it started."
          description: Its log says what was lost, and whether that has been replaced. Check the disk.

      - alert: QuorateLogHasForked
        expr: max by (job, group, instance) (quorate_member_forked) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has another log than some member."
          description: Acknowledged commands may be lost. Restore one side as a new cluster, or fencing tokens can go back.

      - alert: QuorateStateDiffers
        expr: max by (job, group, member) (quorate_member_state_differs) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.member }} differs from that of the others."
          description: Run lockctl verify. Keep the directory of the server that differs, and replace it.

      - alert: QuorateKeyStoreIsNearlyFull
        expr: >-
          max by (job) (quorate_value_bytes / quorate_value_limit_bytes) > 0.8
          or max by (job) (quorate_values / quorate_values_limit) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The room for keys and values is over 80 % full.
          description: Find them with `lockctl keys du`. Once it is full, only locks get new keys, from a reserve.

      - alert: QuorateBudgetIsUsedUp
        expr: increase(quorate_budget_refusals_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps refusing clients for lack of {{ $labels.budget }}.'
          description: Its log names the users, in lines that begin with "the budget".

      - alert: QuorateSyncsAreSlow
        expr: histogram_quantile(0.99, rate(quorate_sync_seconds_bucket[5m])) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred syncs at {{ $labels.instance }} takes over 250 ms."
          description: Find what else uses its disk. A leader steps down when a sync takes 2 s.

      - alert: QuorateRefusesConnections
        expr: increase(quorate_refused_connections_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A port of {{ $labels.instance }} is full, and turns clients away."
          description: Find the client that leaks connections, or raise --clients-max and --clients-per-address-max.
