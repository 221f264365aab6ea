# Rules for Prometheus. None is about failed attempts: most of those are tried again and succeed.
groups:
  - name: plumbline
    rules:
      - alert: PlumblineTaskDeadLettered
        expr: increase(plumbline_tasks_dead_lettered_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: A task of the kind {{ $labels.kind }} was given up
          runbook: docs/operations/alerts.md#plumblinetaskdeadlettered
      - alert: PlumblineQueueDepthRising
        expr: sum(plumbline_queue_depth) > 10 and deriv(sum(plumbline_queue_depth)[10m:1m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Tasks come faster than they are claimed
          runbook: docs/operations/alerts.md#plumblinequeuedepthrising
      - alert: PlumblineQueueStalled
        expr: max by (business_unit) (plumbline_queue_oldest_age_seconds) > 900
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A task of {{ $labels.business_unit }} has been due for more than 15 minutes
          runbook: docs/operations/alerts.md#plumblinequeuestalled
      - alert: PlumblineLeasesExpiring
        expr: sum(increase(plumbline_task_leases_expired_total[30m])) > 5
        labels: { severity: warning }
        annotations:
          summary: Executors or workers keep dying
          runbook: docs/operations/alerts.md#plumblineleasesexpiring
      - alert: PlumblineReconcilerSilent
        expr: plumbline_sweep_age_seconds > 300 or absent(plumbline_sweep_age_seconds)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Nothing is swept, or the metrics cannot be read
          runbook: docs/operations/alerts.md#plumblinereconcilersilent
      - alert: PlumblineRolloutHalted
        expr: plumbline_rollout_state{state="halted"} == 1
        labels: { severity: warning }
        annotations:
          summary: Upgrades of {{ $labels.service }} are halted
          runbook: docs/operations/alerts.md#plumblinerollouthalted
      - alert: PlumblineClusterUnseen
        expr: plumbline_unseen_clusters > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The releases of a cluster cannot be listed
          runbook: docs/operations/alerts.md#plumblineclusterunseen
      - alert: PlumblineUnknownReleases
        expr: plumbline_unknown_releases > 0
        for: 1h
        labels: { severity: info }
        annotations:
          summary: Releases belong to no instance
          runbook: docs/operations/alerts.md#plumblineunknownreleases
