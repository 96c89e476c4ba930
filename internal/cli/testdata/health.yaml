# Scripts that trigger each health check. TestHealthCodes runs them on simulated clusters and then runs the first advice
# of the raised check. docs/reference/health.md says what the checks mean.
#
#   about     what has happened
#   cluster   the cluster, as in a scenario; default: three OSDs, each with a replica of every PG
#   settings  settings, as in a scenario
#   workload  changes to the workload, as in a scenario
#   run       commands, before the steps
#   gateway   what an S3 gateway reports about its clock
#   restore   the monitors' directories are replaced by a backup
#   recover   the seconds at which all monitors are lost, and one is recovered from the running OSDs
#   learner   a monitor that has stopped while it joined
#   slow_mon  a monitor whose disk is slow
#   timeouts  the election timeouts with which monitors restart
#   stray     a monitor that has founded a cluster of its own
#   machines  the machines on which osd.0 is started, one after the other
#   orphans   the number of objects outside any PG with which osd.0 restarts
#   max_pgs   the number of PGs that the memory of osd.0 allows after a restart
#   old_copy  osd.0 starts from an old copy of its directory
#   unlisted  a planted bug makes every PG look empty
#   steps     faults and operator actions, as in a scenario: docs/reference/scenario-keys.md
#   faults    random faults, as in a scenario
#   says      the summary of the check; … stands for what differs from run to run

MON_CLOCK_SKEW:
  about: A machine's clock is wrong.
  faults: [{kind: clock-jump, every: 500ms}]
  says: the clock…differ…from the leader's…

MON_DOWN:
  about: A monitor process dies.
  steps: [{at: 1s, do: kill, mon: b}]
  says: mon.b is not responding

MON_JOINING:
  about: A new monitor stops while it copies the log.
  learner: d
  says: mon.d has not finished joining

MON_NETSPLIT:
  about: Two monitors cannot reach each other, but the third reaches both and is the leader.
  run: [zeph mon transfer a]
  steps: [{at: 5s, do: cut, mon: b, from: mon.c}]
  says: mon.b and mon.c cannot reach each other

MON_OLD_STATE:
  about: Someone has copied an old backup into the directories of all monitors.
  restore: true
  says: "the monitors have an old state: their newest map has epoch …, but osd.… has a map of epoch …"

MON_SLOW_COMMIT:
  about: A monitor's disk is busy.
  slow_mon: b
  says: mon.b has a slow disk

MON_STRAY:
  about: A reinstalled host has founded a cluster of its own.
  run: [zeph mon transfer a]
  stray: b
  says: mon.b has a different state from the other monitors

MON_TIMEOUT_MISMATCH:
  about: Only one monitor has been restarted with a longer election timeout.
  timeouts: {a: 500ms, b: 2s, c: 500ms}
  says: the monitors have different election timeouts

MON_UNCONFIRMED:
  about: All monitors are lost, and one is recovered while most OSDs are down.
  cluster: {mons: 1}
  steps: [{at: 1s, do: kill, osd: 0}, {at: 1s, do: kill, osd: 1}]
  recover: [2]
  says: the recovered monitors are waiting for osd.0…osd.1

OBJECT_UNFOUND:
  about: An OSD returns, but before it recovers what it missed, the only OSD with those objects dies.
  cluster: {osds: 2, size: 2, min_size: 1, pg_num: 1}
  steps:
    - {at: 1s, do: flag, flag: norecover, until: osd.0 not up}
    - {at: 2s, do: kill, osd: 1}
    - {at: 8s, do: kill, on: clients}
    - {at: 9s, do: start, osd: 1}
    - {when: osd.1 up, do: wait}
    - {after: 5s, do: kill, osd: 0}
  says: … unfound, in 1 PG

OSDMAP_FLAGS:
  about: An operator sets a flag for maintenance and forgets it.
  steps: [{at: 1s, do: flag, flag: noout}]
  says: flag noout is set

OSD_BACKFILLFULL:
  about: A disk is filled beyond the backfillfull ratio, 90 %.
  steps: [{at: 8s, do: kill, on: clients}, {at: 9s, do: fill, osd: 1, to: 92 %}]
  says: osd.1 is too full for backfill

OSD_CLOCK_DRIFT:
  about: A clock runs a few percent faster or slower than the others.
  faults: [{kind: clock-drift, every: 2s}]
  says: …clock…rate…

OSD_CLOCK_SKEW:
  about: The clock of an OSD's machine is wrong by hours.
  faults: [{kind: clock-jump, every: 500ms}]
  says: …far from the monitors' time…

OSD_DOWN:
  about: An OSD process dies.
  steps: [{at: 1s, do: kill, osd: 1}]
  says: osd.1 (host h1) is down

OSD_FLAGS:
  about: An operator puts a host into maintenance and forgets it.
  run: [zeph flag set noout osd.1]
  says: osd.1 is in maintenance (noout)

OSD_FULL:
  about: A disk is filled beyond the full ratio, 95 %.
  steps: [{at: 1s, do: fill, osd: 1, to: 97 %}]
  says: osd.1 is full

OSD_HEARTBEAT:
  about: Two OSDs cannot reach each other, and others reach both.
  cluster: {osds: 5}
  steps: [{at: 1s, do: cut, osd: 1, from: osd.2}]
  says: …cannot reach…

OSD_HOST_MISMATCH:
  about: A disk is put into a neighboring machine.
  machines: [h1, h2]
  says: osd.0 has moved to another machine, but is still in its old CRUSH host

OSD_KEPT_PGS:
  about: An OSD's PGs move while it is down. It returns to monitors that were rebuilt after its maps had been trimmed.
  cluster: {mons: 1, osds: 4, pg_num: 4}
  steps: [{at: 1s, do: kill, osd: 3}, {at: 1s, do: out, osd: 3}, {at: 16s, do: start, osd: 3}]
  recover: [4, 12]
  says: obsolete data is kept in … on osd.3

OSD_NEARFULL:
  about: A disk is filled beyond the nearfull ratio, 85 %.
  steps: [{at: 8s, do: kill, on: clients}, {at: 9s, do: fill, osd: 1, to: 87 %}]
  says: osd.1 is nearly full

OSD_ORPHANED_OBJECTS:
  about: An OSD is upgraded after release 0.7 on arm64 has moved a PG away from it.
  orphans: 20
  says: objects outside any PG are kept on osd.0

OSD_SILENT:
  about: The monitors lose contact with nearly all OSDs at once. That is more likely a broken network than broken OSDs.
  steps: [{at: 1s, do: cut, on: all osds, from: all mons}]
  says: …sending no beacons but…still marked up…

OSD_SLOW_COMMIT:
  about: A disk takes 300 ms longer for each commit.
  steps: [{at: 1s, do: slow, osd: 1, by: 300ms}]
  says: osd.1 has a slow disk

OSD_SLOW_PING_TIME_BACK:
  about: Messages between two OSDs take 600 ms longer.
  steps: [{at: 1s, do: delay, osd: 1, from: osd.2, by: 600ms}]
  says: pings between OSDs take up to … ms

OSD_SPLIT_BRAIN:
  about: An OSD that serves a pool of size 1 starts from an old copy of its directory.
  cluster: {size: 1, min_size: 1, pg_num: 8}
  old_copy: true
  says: a rejected directory of osd.0 may hold acknowledged writes

OSD_TOO_MANY_PGS:
  about: An OSD restarts with a lower memory limit.
  max_pgs: 1
  says: the memory limit is too low for the number of PGs on osd.0

OSD_TOO_MANY_REPAIRS:
  about: A block on a disk is corrupt, and a deep scrub reads it.
  steps:
    - {at: 3s, do: rot, osd: 1}
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
    - {after: 5s, do: rot, osd: 1} # in case a write has replaced the first one
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
    - {after: 5s, do: rot, osd: 1}
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
  says: osd.1 has read corrupt data

OSD_UNREACHABLE:
  about: A firewall drops what clients send to an OSD, which other OSDs reach.
  steps: [{at: 1s, do: cut, on: primary of pg 1.0, from: clients}]
  says: clients cannot reach osd.…

OSD_WEIGHT_MISMATCH:
  about: A disk starts with a weight that fits it, and then grows along with its data.
  workload: {objects: 1000, lanes: 4, think: 50ms}
  run: [zeph crush weight osd.1 0.00002]
  steps: [{at: 1s, do: fill, osd: 1, to: 1 %}]
  says: osd.1 has a CRUSH weight that no longer fits its capacity

OSD_WRITEFULL:
  about: A small disk is below the full ratio, but a client's write exceeds one OSD's share of the free space.
  steps: [{at: 2s, do: fill, osd: 1, to: 92 %}]
  says: osd.1 is too full for large writes

PG_AVAILABILITY:
  about: Two of three OSDs die. One replica is left, and min_size is 2.
  steps: [{at: 1s, do: kill, osd: [1, 2]}]
  says: 4 PGs are not serving clients

PG_BACKFILL_FULL:
  about: A disk is replaced by one that has no space, and the logs are too short to recover it.
  settings: {osd_min_pg_log_entries: 1}
  steps: [{at: 8s, do: kill, on: clients}, {at: 9s, do: flag, flag: norecover, for: 5s}, {at: 10s, do: lose, osd: 1}, {at: 13s, do: fill, osd: 1, to: 92 %}]
  says: backfill of … has stopped because osd.1 is too full

PG_BACKFILL_MISMATCH:
  about: An OSD is drained while a bug hides all objects from backfill.
  cluster: {osds: 4}
  unlisted: true
  steps: [{at: 5s, do: out, osd: 0}]
  says: the backfill of … ends with the wrong number of objects

PG_COPY_DAMAGED:
  about: A record of a PG is corrupt, and its OSD detects that at startup.
  steps: [{at: 1s, do: flag, flag: nobackfill}]
  faults: [{kind: corrupt-pg-metadata, every: 2s}]
  says: 1 PG has a corrupt replica

PG_DAMAGED:
  about: A block on a disk is corrupt, and a deep scrub compares the replicas.
  steps:
    - {at: 3s, do: rot, osd: 1}
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
    - {after: 5s, do: rot, osd: 1} # in case a write has replaced the first one
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
    - {after: 5s, do: rot, osd: 1}
    - {after: 50ms, do: scrub, deep: true, on: all pgs}
  says: 1 object inconsistent, in 1 PG

PG_DEGRADED:
  about: One of three OSDs dies, so each PG lacks a replica.
  steps: [{at: 1s, do: kill, osd: 1}]
  says: …4 PGs…

PG_NOT_DEEP_SCRUBBED:
  about: Deep scrubs are turned off for longer than their interval.
  run: [zeph flag set nodeep-scrub, zeph config set osd osd_deep_scrub_interval 2s]
  says: …PG… not been deep-scrubbed in time

PG_NOT_SCRUBBED:
  about: Scrubs are turned off for longer than their interval.
  run: [zeph flag set noscrub, zeph config set osd osd_scrub_max_interval 2s]
  says: …PG… not been scrubbed in time

PG_NO_PLACE:
  about: An operator marks an OSD out, and no other host is left for its replicas.
  steps: [{at: 1s, do: out, osd: 2}]
  says: "rule … is not satisfied in 4 PGs of pool sim: root default has 2 usable hosts, and osd.2 is out"

PG_RECOVERY_FULL:
  about: An OSD misses some writes, and its disk is too full to receive them when it returns.
  steps:
    - {at: 3s, do: stop, osd: 1}
    - {at: 7s, do: kill, on: clients}
    - {at: 8s, do: fill, osd: 1, to: 92 %}
    - {at: 9s, do: start, osd: 1}
  says: recovery of … has stopped because osd.1 is too full

PG_RECOVERY_STALLED:
  about: An OSD misses some writes, and returns while an operator has paused recovery.
  run: [zeph flag set norecover, zeph config set mon mon_warn_on_recovery_stall 3s]
  steps:
    - {at: 3s, do: stop, osd: 1}
    - {at: 7s, do: kill, on: clients}
    - {at: 9s, do: start, osd: 1}
  says: …PG… making no progress with recovery or backfill

PG_REPLICA_FAILED:
  about: A store rejects a transaction.
  faults: [{kind: reject-transaction, every: 2s}]
  says: … failed on osd.…

POOL_FULL:
  about: Clients store more objects than the pool's quota allows.
  run: [zeph pool quota sim --objects 3]
  says: pool sim has reached its quota

POOL_NEAR_FULL:
  about: An operator asks for a warning at 1 % of the quota.
  run: [zeph config set global mon_pool_quota_warn_threshold 1, zeph pool quota sim --objects 300]
  says: pool sim is close to its quota

POOL_NO_REDUNDANCY:
  about: Someone creates a pool of size 1.
  run: [zeph pool create scratch --size 1 --pg-num 1]
  says: pool scratch has only one copy of each object

POOL_RESIZE_WAITS:
  about: A pool has a new pgp_num, but somebody has left the flag norebalance set.
  run: [zeph config set mon mon_warn_on_resize_wait 5s, zeph flag set norebalance, zeph pool set sim pgp_num 2]
  says: the resize of pool sim waits while the flag norebalance is set

POOL_RESTORE_UNFINISHED:
  about: A restore was interrupted, and has left its marker.
  run: ["zeph pool set sim application restoring:0123456789abcdef"]
  says: the restore of pool sim has not finished

POOL_SHARED_HOST:
  about: A rule takes the primary from the SSDs and the other replicas from the hard disks, and one host has both.
  cluster: {osds: 4}
  run:
    - zeph crush set testdata/crush_set/ssd_primary.txt --yes
    - zeph pool create fast --size 4 --pg-num 2 --rule ssd_primary
  says: pool fast has several copies on one host in 2 PGs

POOL_TOO_FEW_PGS:
  about: Somebody creates a pool with a single PG, and asks the autoscaler for warnings.
  run: [zeph pool create tiny --pg-num 1, zeph pool set tiny pg_autoscale_mode warn]
  says: pool tiny has 1 PG, and should have 32

POOL_TOO_FEW_PLACES:
  about: Someone creates a pool of size 4 in a cluster with three hosts.
  run: [zeph pool create wide --size 4 --pg-num 4]
  says: "pool wide needs 4 copies, but rule … finds OSDs for only 3: root default has 3 usable hosts"

S3_CLOCK_SKEW:
  about: An S3 gateway starts with a clock that is a day ahead.
  gateway: {host: gw1, skew_ms: "86400000"}
  says: the clock of an S3 gateway is far from the monitors' time

SLOW_OPS:
  about: A disk hangs, but not long enough for its OSD to be marked down.
  run: [zeph config set osd osd_op_complaint_time 1s]
  steps: [{at: 5s, do: stick, osd: 1}]
  says: …osd.…has waited … s for …

SMALLER_PGP_NUM:
  about: Somebody lowers the pgp_num of a pool.
  run: [zeph pool set sim pgp_num 2]
  says: pool sim has pg_num 4, but pgp_num 2

TOO_FEW_OSDS:
  about: A new cluster has two OSDs so far.
  cluster: {osds: 2, size: 2, min_size: 1}
  says: the cluster has 2 OSDs, but a new pool needs 3 by default
