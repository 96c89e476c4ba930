name: recovery-speed
title: Fast enough, and gentle enough
about: "experiments: trade recovery time against latency"
editable:
  settings.osd_max_backfills: [1, 2, 4, 8, 16]
  settings.osd_recovery_max_bytes: [4M, 8M, 16M, 32M, 64M]
answers:
  recovered_bytes: []
claims:
  - group: speed
    text: recovery takes at most 17 s
    measure: recovery_seconds
    at_most: 17
    hint: Which of the two settings holds recovery back? Vary both, and compare the lines in the report.
  - group: latency
    text: reads take at most 19 ms on average during recovery
    measure: recovery_read_mean_ms
    at_most: 19
    hint: A read waits for whatever its disk is already doing. How long does a hard disk take for 4 MiB?
  - group: estimate
    text: about ${recovered_bytes} bytes are recovered
    measure: recovered_bytes
    near: ${recovered_bytes}
    hint: How many bytes do all replicas take together, and what share of them was on the dead OSD?
