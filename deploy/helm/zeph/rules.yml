# Alerts for a Zeph cluster. docs/operate/monitor.md says what to do about each. "run" is the first command to type.
groups:
  - name: zeph
    rules:
      - alert: ZephUnreachable
        expr: zeph_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No monitor is responding to {{ $labels.instance }}
          run: zeph status

      - alert: ZephPGsNotActive
        expr: zeph_pool_pgs - on (instance, pool) group_left () zeph_pg_state{state="active"} > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has PGs that are not serving clients ({{ $value }})"
          run: zeph health detail

      # A stale PG keeps the state that it last reported, so it may still count as active above.
      - alert: ZephPGsStale
        expr: sum without (state) (zeph_pg_state{state="stale"}) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has PGs whose OSDs are all down ({{ $value }})"
          run: zeph health detail

      - alert: ZephObjectsUnfound
        expr: zeph_num_objects_unfound > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "There are unfound objects ({{ $value }})"
          run: zeph health detail

      - alert: ZephObjectsInconsistent
        expr: zeph_num_objects_inconsistent > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "There are objects with corrupt or differing replicas ({{ $value }})"
          run: zeph health detail

      - alert: ZephHealthError
        expr: zeph_health_detail{severity="HEALTH_ERR", name!~"OBJECT_UNFOUND|PG_DAMAGED"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The health check {{ $labels.name }} reports an error"
          run: zeph health detail

      - alert: ZephServeDown
        expr: up{job="zeph"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "zeph serve is not responding at {{ $labels.instance }}, so no other alert can fire"
          run: zeph serve --help

      # Service discovery drops the target of a deleted pod, and "up" disappears with it. The first term notices that
      # while Prometheus still scrapes a cluster in another namespace.
      - alert: ZephServeMissing
        expr: >-
          (count by (job, namespace) (last_over_time(up{job="zeph"}[1h])) unless count by (job, namespace) (up{job="zeph"}))
          or on (job) absent(up{job="zeph"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus has no zeph serve to scrape, so no other alert can fire
          run: zeph serve --help

      - alert: ZephOSDDown
        expr: >-
          (zeph_osd_up == 0) * on (instance, zeph_daemon) group_left (hostname) zeph_osd_metadata
          and on (instance, zeph_daemon) zeph_osd_in == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zeph_daemon }} on host {{ $labels.hostname }} is down"
          run: zeph health detail

      - alert: ZephMonDown
        expr: zeph_mon_quorum_status == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zeph_daemon }} is not responding to the leader"
          run: zeph mon ls

      - alert: ZephOSDNearFull
        expr: zeph_osd_stat_bytes_used / zeph_osd_stat_bytes > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zeph_daemon }} is {{ $value | humanizePercentage }} full"
          run: zeph osd df

      - alert: ZephRecoveryStalled
        expr: zeph_recovery_left_bytes > 0 and delta(zeph_recovery_left_bytes[10m]) >= 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Recovery has stalled with {{ $value | humanize1024 }}B left
          run: zeph status

      - alert: ZephSlowOps
        expr: zeph_osd_slow_ops > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zeph_daemon }} has slow operations ({{ $value }})"
          run: zeph health detail
