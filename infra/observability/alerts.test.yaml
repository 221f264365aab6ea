# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
tests:
  - name: retries, a draining backlog and brief failures fire no alert
    interval: 1m
    input_series:
      - { series: 'plumbline_task_attempts_failed_total{kind="instance_verify"}', values: '0+1x90' }
      - { series: 'plumbline_tasks_dead_lettered_total{kind="instance_verify"}', values: '3x90' }
      - { series: 'plumbline_task_leases_expired_total{kind="run_plan"}', values: '0x80 1x9' }
      - { series: 'plumbline_queue_depth{business_unit="blue",kind="run_plan"}', values: '500-5x90' }
      - { series: 'plumbline_queue_oldest_age_seconds{business_unit="blue",kind="run_plan"}', values: '120x90' }
      - { series: 'plumbline_sweep_age_seconds', values: '30x90' }
      - { series: 'plumbline_sweep_failures', values: '0x85 1x4' }
      - { series: 'plumbline_pool_unserved_seconds{business_unit="blue",pool="lab"}', values: '0x80 0+60x9' }
      - { series: 'plumbline_rollout_state{service="web",state="paused"}', values: '1x90' }
      - { series: 'plumbline_rollout_state{service="web",state="halted"}', values: '0x90' }
      - { series: 'plumbline_instances_down{service="web"}', values: '0x90' }
      - { series: 'plumbline_workspaces_blocked', values: '0x87 1x2' }
      - { series: 'plumbline_states_quarantined', values: '0x87 1x2' }
      - { series: 'plumbline_applies_unsaved', values: '0x87 1x2' }
      - { series: 'plumbline_unseen_clusters', values: '0x85 1x4' }
      - { series: 'plumbline_unknown_releases', values: '0x85 1x4' }
      - { series: 'plumbline_tasks_dead_lettered_total{kind="inventory_scan"}', values: '0x80 1x9' }
      - { series: 'plumbline_tasks_dead_lettered_total{kind="inventory_keyless_scan"}', values: '0x80 1x9' }
      - { series: 'plumbline_tasks_dead_lettered_total{kind="self_test"}', values: '0x80 1x9' }
      - { series: 'plumbline_inventory_scopes_stale', values: '0x55 1x34' }
      - { series: 'plumbline_drift_reports_stale', values: '0x55 1x34' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples: []
  - name: each failure fires its alert
    interval: 1m
    input_series:
      - { series: 'plumbline_task_attempts_failed_total{kind="instance_verify"}', values: '0+1x90' }
      - { series: 'plumbline_tasks_dead_lettered_total{kind="instance_verify"}', values: '0x80 1x9' }
      - { series: 'plumbline_task_leases_expired_total{kind="run_plan"}', values: '0+1x90' }
      - { series: 'plumbline_queue_depth{business_unit="blue",kind="run_plan"}', values: '0+5x90' }
      - { series: 'plumbline_queue_oldest_age_seconds{business_unit="blue",kind="run_plan"}', values: '0+60x90' }
      - { series: 'plumbline_sweep_age_seconds', values: '0+60x90' }
      - { series: 'plumbline_sweep_failures', values: '1x90' }
      - { series: 'plumbline_pool_unserved_seconds{business_unit="blue",pool="lab"}', values: '0+60x90' }
      - { series: 'plumbline_rollout_state{service="web",state="paused"}', values: '0x90' }
      - { series: 'plumbline_rollout_state{service="web",state="halted"}', values: '1x90' }
      - { series: 'plumbline_instances_down{service="web"}', values: '1x90' }
      - { series: 'plumbline_workspaces_blocked', values: '1x90' }
      - { series: 'plumbline_states_quarantined', values: '1x90' }
      - { series: 'plumbline_applies_unsaved', values: '1x90' }
      - { series: 'plumbline_unseen_clusters', values: '1x90' }
      - { series: 'plumbline_unknown_releases', values: '1x90' }
      - { series: 'plumbline_inventory_scopes_stale', values: '1x90' }
      - { series: 'plumbline_drift_reports_stale', values: '1x90' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="PlumblineTaskDeadLettered"}', value: 1 }
          - { labels: '{alertname="PlumblineQueueDepthRising"}', value: 1 }
          - { labels: '{alertname="PlumblineQueueStalled"}', value: 1 }
          - { labels: '{alertname="PlumblineLeasesExpiring"}', value: 1 }
          - { labels: '{alertname="PlumblineReconcilerSilent"}', value: 1 }
          - { labels: '{alertname="PlumblineSweepFailing"}', value: 1 }
          - { labels: '{alertname="PlumblinePoolOffline"}', value: 1 }
          - { labels: '{alertname="PlumblineWorkspaceBlocked"}', value: 1 }
          - { labels: '{alertname="PlumblineStateQuarantined"}', value: 1 }
          - { labels: '{alertname="PlumblineStateUnsaved"}', value: 1 }
          - { labels: '{alertname="PlumblineRolloutHalted"}', value: 1 }
          - { labels: '{alertname="PlumblineInstancesDown"}', value: 1 }
          - { labels: '{alertname="PlumblineClusterUnseen"}', value: 1 }
          - { labels: '{alertname="PlumblineUnknownReleases"}', value: 1 }
          - { labels: '{alertname="PlumblineInventoryStale"}', value: 1 }
          - { labels: '{alertname="PlumblineDriftReportsStale"}', value: 1 }
  - name: missing metrics fire an alert
    interval: 1m
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="PlumblineReconcilerSilent"}', value: 1 }
