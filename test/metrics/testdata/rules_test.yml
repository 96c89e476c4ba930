# Series of a cluster with faults, and the alerts that they raise. The test runs promtool test rules on this file.
rule_files: [../../../deploy/prometheus/rules.yml]
evaluation_interval: 15s
tests:
  - name: an OSD dies after a minute, and its PGs peer for half a minute
    interval: 15s
    input_series:
      - {series: 'zeph_up{instance="a"}', values: 1x20}
      - {series: 'zeph_osd_up{instance="a", zeph_daemon="osd.3"}', values: 1x3 0x16}
      - {series: 'zeph_osd_in{instance="a", zeph_daemon="osd.3"}', values: 1x20}
      - {series: 'zeph_osd_metadata{instance="a", zeph_daemon="osd.3", hostname="h2"}', values: 1x20}
      - {series: 'zeph_pool_pgs{instance="a", pool="demo"}', values: 32x20}
      - {series: 'zeph_pg_state{instance="a", pool="demo", state="active"}', values: 32x3 14x2 32x13}
    alert_rule_test:
      - {alertname: ZephUnreachable, eval_time: 4m, exp_alerts: []}
      - {alertname: ZephOSDDown, eval_time: 1m45s, exp_alerts: []}
      - alertname: ZephOSDDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, zeph_daemon: osd.3, hostname: h2}
            exp_annotations: {summary: osd.3 on host h2 is down, run: zeph health detail}
      - alertname: ZephPGsNotActive
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, pool: demo}
            exp_annotations: {summary: Pool demo has PGs that are not serving clients (18), run: zeph health detail}
      - {alertname: ZephPGsNotActive, eval_time: 3m, exp_alerts: []}

  - name: an OSD is down and out
    interval: 15s
    input_series:
      - {series: 'zeph_osd_up{instance="a", zeph_daemon="osd.1"}', values: 0x20}
      - {series: 'zeph_osd_in{instance="a", zeph_daemon="osd.1"}', values: 0x20}
      - {series: 'zeph_osd_metadata{instance="a", zeph_daemon="osd.1", hostname="h1"}', values: 1x20}
    alert_rule_test:
      - {alertname: ZephOSDDown, eval_time: 4m, exp_alerts: []}

  - name: monitors, or zeph serve, do not answer
    interval: 15s
    input_series:
      - {series: 'zeph_up{instance="a"}', values: 0x20}
      - {series: 'up{instance="c", job="zeph"}', values: 0x20}
      - {series: 'up{instance="a", job="zeph"}', values: 1x20}
      - {series: 'zeph_mon_quorum_status{instance="b", zeph_daemon="mon.a"}', values: 1x20}
      - {series: 'zeph_mon_quorum_status{instance="b", zeph_daemon="mon.c"}', values: 0x20}
    alert_rule_test:
      - alertname: ZephUnreachable
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: No monitor is responding to a, run: zeph status}
      - alertname: ZephMonDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, zeph_daemon: mon.c}
            exp_annotations: {summary: mon.c is not responding to the leader, run: zeph mon ls}
      - alertname: ZephServeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: c, job: zeph}
            exp_annotations: {summary: "zeph serve is not responding at c, so no other alert can fire", run: zeph serve --help}

  - name: lost objects, a full OSD, slow operations, and recovery that stands still
    interval: 1m
    input_series:
      - {series: 'zeph_num_objects_unfound{instance="a"}', values: 2x30}
      - {series: 'zeph_osd_stat_bytes{instance="a", zeph_daemon="osd.1"}', values: 1000x30}
      - {series: 'zeph_osd_stat_bytes_used{instance="a", zeph_daemon="osd.1"}', values: 900x30}
      - {series: 'zeph_osd_slow_ops{instance="a", zeph_daemon="osd.1"}', values: 3x30}
      - {series: 'zeph_recovery_left_bytes{instance="stuck"}', values: 2097152x30}
      - {series: 'zeph_recovery_left_bytes{instance="moves"}', values: 3000000-1000x30}
    alert_rule_test:
      - alertname: ZephObjectsUnfound
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: There are unfound objects (2), run: zeph health detail}
      - alertname: ZephOSDNearFull
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, zeph_daemon: osd.1}
            exp_annotations: {summary: osd.1 is 90% full, run: zeph osd df}
      - alertname: ZephSlowOps
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, zeph_daemon: osd.1}
            exp_annotations: {summary: osd.1 has slow operations (3), run: zeph health detail}
      - alertname: ZephRecoveryStalled
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, instance: stuck}
            exp_annotations: {summary: "Recovery has stalled with 2MiB left", run: zeph status}

  - name: all OSDs of some PGs are dead, an object is inconsistent, and an OSD is full
    interval: 15s
    input_series:
      - {series: 'zeph_pool_pgs{instance="a", pool="demo"}', values: 8x20}
      - {series: 'zeph_pg_state{instance="a", pool="demo", state="active"}', values: 8x20}
      - {series: 'zeph_pg_state{instance="a", pool="demo", state="stale"}', values: 3x20}
      - {series: 'zeph_num_objects_inconsistent{instance="a"}', values: 1x20}
      - {series: 'zeph_health_detail{instance="a", name="PG_DAMAGED", severity="HEALTH_ERR"}', values: 1x20}
      - {series: 'zeph_health_detail{instance="a", name="OSD_FULL", severity="HEALTH_ERR"}', values: 1x20}
      - {series: 'zeph_health_detail{instance="a", name="OSD_CLOCK_DRIFT", severity="HEALTH_ERR"}', values: 0x20}
    alert_rule_test:
      - alertname: ZephPGsStale
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, pool: demo}
            exp_annotations: {summary: Pool demo has PGs whose OSDs are all down (3), run: zeph health detail}
      - alertname: ZephObjectsInconsistent
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: There are objects with corrupt or differing replicas (1), run: zeph health detail}
      - alertname: ZephHealthError
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, name: OSD_FULL}
            exp_annotations: {summary: The health check OSD_FULL reports an error, run: zeph health detail}

  - name: the target of one cluster disappears, while another cluster's pod is only replaced
    interval: 1m
    input_series:
      - {series: 'up{instance="a", job="zeph", namespace="one"}', values: 1 1 stale}
      - {series: 'up{instance="b", job="zeph", namespace="two"}', values: 1 1 stale}
      - {series: 'up{instance="c", job="zeph", namespace="two"}', values: _ _ _ 1x20}
    alert_rule_test:
      - alertname: ZephServeMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: zeph, namespace: one}
            exp_annotations: &missing
              summary: Prometheus has no zeph serve to scrape, so no other alert can fire
              run: zeph serve --help

  - name: the only target has been gone for hours
    interval: 1m
    input_series:
      - {series: 'up{instance="a", job="zeph"}', values: 1 1 stale}
    alert_rule_test:
      - alertname: ZephServeMissing
        eval_time: 2h
        exp_alerts:
          - {exp_labels: {severity: critical, job: zeph}, exp_annotations: *missing}
