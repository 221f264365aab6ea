# Prometheus alerting rules. Failed attempts have no alert: most succeed when retried.
groups:
  - name: plumbline
    rules:
      - alert: PlumblineTaskDeadLettered
        # A scan that a cloud keeps throttling is not urgent; PlumblineInventoryStale reports it. `plumb doctor` reports a self-test.
        expr: increase(plumbline_tasks_dead_lettered_total{kind!~"inventory_scan|inventory_keyless_scan|self_test"}[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: A {{ $labels.kind }} task failed permanently and was dead-lettered
          runbook: docs/operations/alerts.md#plumblinetaskdeadlettered
      - alert: PlumblineQueueDepthRising
        expr: sum(plumbline_queue_depth) > 10 and deriv(sum(plumbline_queue_depth)[10m:1m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The task queue is growing faster than workers claim tasks
          runbook: docs/operations/alerts.md#plumblinequeuedepthrising
      - alert: PlumblineQueueStalled
        expr: max by (business_unit) (plumbline_queue_oldest_age_seconds) > 900
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A task in business unit {{ $labels.business_unit }} is more than 15 minutes overdue
          runbook: docs/operations/alerts.md#plumblinequeuestalled
      - alert: PlumblineLeasesExpiring
        expr: sum(increase(plumbline_task_leases_expired_total[30m])) > 5
        labels: { severity: warning }
        annotations:
          summary: Task leases keep expiring because executors or workers stop sending heartbeats
          runbook: docs/operations/alerts.md#plumblineleasesexpiring
      - alert: PlumblineReconcilerSilent
        expr: plumbline_sweep_age_seconds > 300 or absent(plumbline_sweep_age_seconds)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The reconciler has not run for 5 minutes, or metrics cannot be scraped
          runbook: docs/operations/alerts.md#plumblinereconcilersilent
      - alert: PlumblineSweepFailing
        expr: plumbline_sweep_failures > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A periodic sweep keeps failing; plumb doctor names the sweep, the item and the error
          runbook: docs/operations/alerts.md#plumblinesweepfailing
      - alert: PlumblinePoolOffline
        expr: plumbline_pool_unserved_seconds >= 600
        labels: { severity: warning }
        annotations:
          summary: Runs of {{ $labels.business_unit }} have had no agent in the pool {{ $labels.pool }} for 10 minutes
          runbook: docs/operations/alerts.md#plumblinepooloffline
      - alert: PlumblineWorkspaceBlocked
        expr: plumbline_workspaces_blocked > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A workspace is blocked, and no apply can start in it
          runbook: docs/operations/alerts.md#plumblineworkspaceblocked
      - alert: PlumblineStateQuarantined
        expr: plumbline_states_quarantined > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A quarantined state awaits a decision
          runbook: docs/operations/alerts.md#plumblinestatequarantined
      - alert: PlumblineStateUnsaved
        expr: plumbline_applies_unsaved > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: An apply cannot save its state
          runbook: docs/operations/alerts.md#plumblinestateunsaved
      - alert: PlumblineRolloutHalted
        expr: plumbline_rollout_state{state="halted"} == 1
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} is halted
          runbook: docs/operations/alerts.md#plumblinerollouthalted
      - alert: PlumblineInstancesDown
        expr: plumbline_instances_down > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Instances of {{ $labels.service }} are down
          runbook: docs/operations/alerts.md#plumblineinstancesdown
      - alert: PlumblineClusterUnseen
        expr: plumbline_unseen_clusters > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Helm releases cannot be listed in at least one cluster
          runbook: docs/operations/alerts.md#plumblineclusterunseen
      - alert: PlumblineUnknownReleases
        expr: plumbline_unknown_releases > 0
        for: 1h
        labels: { severity: info }
        annotations:
          summary: Helm releases exist that do not belong to any instance
          runbook: docs/operations/alerts.md#plumblineunknownreleases
      - alert: PlumblineInventoryStale
        expr: plumbline_inventory_scopes_stale > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Inventory scans are failing or overdue in at least one cloud account
          runbook: docs/operations/alerts.md#plumblineinventorystale
      - alert: PlumblineDriftReportsStale
        expr: plumbline_drift_reports_stale > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The drift report of at least one workspace is stale
          runbook: docs/operations/alerts.md#plumblinedriftreportsstale
