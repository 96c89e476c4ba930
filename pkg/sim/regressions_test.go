package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/testenv"
	"zeph/pkg/scenario"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// regressions are runs that once exposed a bug. Entries are never removed.
var regressions = []struct {
	was     string
	o       Options
	reaches string // the rare state in which the bug showed
	// Any change to the protocol can make o miss that state. It is then sought with other seeds of these options, or
	// with other timings of o if this is nil.
	instead *Options
	misses  uint64 // how many timings after the first are known to miss the state, so that the search can skip them

	mistakes  bool // the run needs the operator's mistakes
	allFaults bool // it also needs leaps, lag and contention
}{
	{
		was:     "a log merge that reached further back trimmed entries twice, which left two entries for one result",
		o:       Options{Seed: 28, PGs: 2, Faults: []string{"isolate", "mon"}},
		reaches: "pg takes over a log that reaches further back",
	},
	{
		was:     "a message that had waited for a map was handled after a later map had removed the pool",
		o:       Options{Seed: 1, PGs: 1, Faults: []string{"recreate"}},
		reaches: "pg receives a message after its pool was removed",
	},
	{
		was: "checker: a log may lose a write that was acknowledged while its OSD was down, and that never reached its own stuck disk",
		o: spelledOut(Options{Seed: 67, Luck: 9, Mons: 1, OSDs: 3, PGs: 1, Seconds: 5, End: scenario.Healed, Objects: 4, Faults: strings.Fields("all full-queues double flap crash-after-activation load replace-acting-set crash-successors scrub")},
			"disk/1@0s,out/1@2.83s,flap/1@3.05s", "r0/47@120ms,r1/45@160ms,r0/46@160ms,w3/44@160ms,w3/45@170ms,r0/48@210ms"),
		reaches: "a replica has an acknowledged write that is not on its disk",
		instead: aimed(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 2, objects: 32, think: 300ms}
steps: [{at: 1s, do: slow, osd: 1, by: 6s}]
seconds: 7`),
	},
	{
		was:     "a removal that continued in a new interval removed the PG twice",
		o:       Options{Seed: 18, Faults: []string{"replace", "crash", "out"}},
		reaches: "pg continues a removal in a new interval",
		instead: aimed(`
cluster: {mons: 1, osds: 5, pg_num: 4}
workload: {writers: 1, think: 300ms}
steps: [{at: 1s, do: slow, osd: 0, by: 400ms}, {at: 1s, do: out, osd: 0}]
faults: [{kind: stop, every: 1s}]
seconds: 8`),
	},
	{
		was:     "a duplicate daemon running from a copy of the directory took over the OSD while the first one had a lease",
		o:       Options{Seed: 8, Seconds: 20, Scenario: narrow("twins")},
		reaches: "a second daemon takes over an osd",
		instead: aimed(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 300ms}
faults: [{kind: twin, every: 1s}, {kind: pause, every: 2s}]
seconds: 8`),
	},
	{
		was: "checker: an old interval became active at the same moment as the next one, which had already acknowledged a write",
		o:   Options{Seed: 30000706, Scenario: soaked("one-pg", "delay-lease-acks full-queues churn full load mon heartbeats-only refuse replay reset rot stop transfer alternate-primaries")},
		// Too rare to aim at; TestLaterWritesAreNotRequired sets it up directly.
	},
	{
		was:     "an OSD that was up and missed a map was in a different interval than its peers, and never granted a lease again",
		o:       Options{Seed: 36000375, Scenario: soaked("one-pg", "status-queries corrupt-pg-metadata disk recreate")},
		reaches: "osd skips maps while it is up",
		instead: aimed(`
cluster: {mons: 1, osds: 4, pg_num: 1}
settings: {osd_heartbeat_grace: 60s, mon_min_osdmap_epochs: 3}
workload: {writers: 1, think: 1s}
seconds: 20
steps:
  - {at: 0s, do: out, osd: 3}
  - {at: 1s, do: cut, osd: 3, for: 17s}
` + strings.Repeat("  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}\n", 40)),
	},
	{
		was:     "simulated operators declared an OSD's old disk lost while a boot with it was in flight. The boot brought the disk back, and they ignored that the monitors then rejected the new one",
		o:       Options{Seed: 34000360, Scenario: soaked("one-pg", "delay-lease-acks all status-queries wipe-last-replica full-queues client cut disk double flap full isolate load out isolate-pair pause purge recreate refuse replace-acting-set replace scrub delay-primary")},
		reaches: "a late boot brings back a disk that was declared lost",
		instead: aimed(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 1s}
steps:
  - {at: 0s, do: kill, osd: 1}
  - {at: 1s, do: delay, osd: 1, from: all mons, way: out, by: 500ms, for: 2s}
  - {at: 1s, do: start, osd: 1}
  - {after: 1750ms, do: lose, osd: 1} # halfway through the boot message's delay
seconds: 6`),
	},
	{
		was:     "a corrupt replica was the last one left, since a write that was then undone had overwritten the others",
		o:       Options{Seed: 2000519, Scenario: soaked("one-pg", "delay-lease-acks long-outage corrupt-pg-metadata isolate mon isolate-pair purge recreate replace rot scrub stop alternate-primaries twin")},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk")},
	},
	{
		was: "checker: an OSD that had been away for long missed an object that had been removed meanwhile, and that no other OSD needs to have",
		o:   Options{Seed: 201000088, Seconds: 55, Scenario: soaked("loaded", "purge replace-acting-set")},
		// Too rare to aim at; TestRemovedObjectsNeedNoBackup sets it up directly.
	},
	{
		was: "checker: an OSD that was partitioned rolled back a write of an older interval, which a later interval had found in its log and acknowledged",
		o: Options{Seed: 316001057, Seconds: 340,
			Scenario: soaked("one-pg", "all churn crash late-timers isolate-pair")},
		reaches: "a replica has a write that only a later interval acknowledged",
		instead: aimed(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 2, objects: 32, think: 300ms}
steps: [{at: 1s, do: cut, on: primary of pg 1.0, from: [all osds, all mons], way: in, for: 6s}]
seconds: 7`),
	},
	{
		was:     "a stray that undid a write to uncover a shard also dropped the versions that a split had moved away",
		o:       Options{Seed: 1322, Erasure: codes},
		reaches: "pg stray undoes a write to uncover a shard",
	},
	{
		was:     "an OSD was lost while its activation was in flight, with a write that it alone had stored",
		o:       Options{Seed: 380, FastRecovery: true},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk"), FastRecovery: true},
	},
	{
		was:     "a backfill target that had skipped an undecodable write counted as its third shard, so the write was settled",
		o:       Options{Seed: 2128, Mixed: true, LegacyMix: true},
		reaches: "pg peers again to undo writes in doubt",
		misses:  16,
	},
	{
		was:     "an empty backfill target was no witness before its activation, so snapshots lost an unacknowledged write",
		o:       Options{Seed: 581, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
	},
	{
		was: "with pages of one key, clones were trimmed too slowly",
		o:   Options{Seed: 124, Mixed: true, LegacyMix: true},
	},
	{
		was: "the primary waited for the recovery of an object that a backfill target had since removed",
		o:   Options{Seed: 21654, Mixed: true, LegacyMix: true},
	},
	{
		was:     "an empty backfill target did not prove that an interval had never been active, so the PG stayed incomplete",
		o:       Options{Seed: 3103, Mixed: true, LegacyMix: true},
		reaches: "operator runs osd lost",
	},
	{
		was:     "a write that one of k members could not apply was settled, which destroyed the acknowledged version",
		o:       Options{Seed: 13837, Mixed: true, LegacyMix: true},
		reaches: "pg peers again to undo writes in doubt",
	},
	{
		was:     "a write on k shards was settled without being decoded, because every OSD had replied",
		o:       Options{Seed: 24115, Mixed: true, LegacyMix: true},
		reaches: "pg peers again to undo writes in doubt",
	},
	{
		was:     "the creation of an unfound object had been trimmed, so a revert brought back a copy from before its removal",
		o:       Options{Seed: 4249, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
	},
	{
		was:     "a divergent revert was adopted although an older version was safe, so snapshots lost that version",
		o:       Options{Seed: 18548, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk-snapshots")},
	},
	{
		was:     "the source of a rollback was trimmed, and a revert to the middle of that rollback then removed the object",
		o:       Options{Seed: 19992, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
		misses:  3,
	},
	{
		was:     "an OSD without a copy, which a divergent write had removed, seemed to prove that no write was acknowledged",
		o:       Options{Seed: 12654, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk")},
	},
	{
		was:     "with min_size 1, a listing showed an interrupted write that one of two members had, and that was then given up",
		o:       Options{Seed: 15686, Mixed: true, LegacyMix: true},
		reaches: "pg finds no copy of an object",
	},
	{
		was:     "an interrupted write was adopted into a snapshot that a lone OSD had served without it",
		o:       Options{Seed: 19392, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk-snapshots")},
	},
	{
		was:     "checker: a corrupt key undid the removals that one disk had acknowledged, and the verdict did not name the budget",
		o:       Options{Seed: 8845, Mixed: true, LegacyMix: true},
		reaches: "pg restores an object from a former member",
		misses:  6,
	},
	{
		was:     "an OSD that had served alone lost its newest writes, and health had no advice for the incomplete PG",
		o:       Options{Seed: 40312, Mixed: true, LegacyMix: true},
		reaches: "pg is incomplete",
		instead: &Options{Faults: []string{"rollback-all-disks", "crash", "out"}},
	},
	{
		was:     "a write on k shards was settled, because a corrupt record made its object seem empty",
		o:       Options{Seed: 40913, Mixed: true, LegacyMix: true},
		reaches: "pg peers again to undo writes in doubt",
		instead: &Options{Scenario: narrow("bad-disk-shards")},
	},
	{
		was:     "a new member without a copy was no witness for a trimmed write, so a snapshot lost the object",
		o:       Options{Seed: 43610, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
	},
	{
		was:     "checker: a revert that two faulty disks in one PG had made necessary counted as within the budget",
		o:       Options{Seed: 45681, Mixed: true, LegacyMix: true},
		reaches: "operator runs pg unfound revert",
	},
	{
		was:     "a revert restored a copy from before an acknowledged removal that had been trimmed",
		o:       Options{Seed: 45999, Mixed: true, LegacyMix: true},
		reaches: "pg trims the log past a missing object",
	},
	{
		was:     "an unsure primary that served alone left removed objects on a stale backfill target",
		o:       Options{Seed: 6410, Mixed: true, LegacyMix: true},
		reaches: "pg restores an object from a former member",
	},
	{
		was:     "a clone with a corrupt record stopped the backfill of a primary that served alone",
		o:       Options{Seed: 16161, Mixed: true, LegacyMix: true},
		reaches: "pg restores an object from a former member",
	},
	{
		was:     "a revert gave a corrupt clone a new version",
		o:       Options{Seed: 24, Mixed: true, LegacyMix: true, Scenario: decaying(2)},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk-snapshots")},
	},
	{
		was:     "the source of a rollback was trimmed after the log had lost the entry that marked the object",
		o:       Options{Seed: 1408, Luck: 352, Mixed: true, LegacyMix: true, Scenario: decaying(2)},
		reaches: "pg resolves an unfound object by itself",
		instead: &Options{Scenario: narrow("bad-disk-snapshots")},
	},
	{
		was: "the source of a rollback was trimmed, as above, with the timing that first showed it",
		o:   Options{Seed: 1408, Mixed: true, LegacyMix: true, Scenario: decaying(2)},
	},
	{
		was:     "a revert rejected the older copies, because the interval of an OSD that served alone had been compacted away",
		o:       Options{Seed: 574, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "operator runs pg unfound revert",
	},
	{
		was:     "recovery replaced a renumbered member's old shard, which was one of the last two",
		o:       Options{Seed: 3194, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg backfill waits for recovery to read a shard",
		misses:  13,
	},
	{
		was:     "an object came back, because the second member to remove it had since been missing other objects",
		o:       Options{Seed: 3926, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg finds that an object on a former member was removed",
		misses:  34,
	},
	{
		was:     "a revert restored a copy from before a removal that only a former member's log still had",
		o:       Options{Seed: 3934, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg rejects a fallback that a former member has removed",
	},
	{
		was:     "backfill deleted a target's corrupt key, whose object was behind the cursor",
		o:       Options{Seed: 3934, Luck: 52, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg backfill keeps a corrupt key on the target",
	},
	{
		was:     "a clone with a corrupt record was given up, because the first target to reply had no copy",
		o:       Options{Seed: 4578, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg restores an object from a former member",
		misses:  100,
	},
	{
		was:     "a target became complete without an object that was restored behind its cursor",
		o:       Options{Seed: 7249, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg restores an object from a former member",
	},
	{
		was:     "backfill passed a clone whose corrupt key sorted into the next batch",
		o:       Options{Seed: 10182, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg backfill waits for a comparison of the replicas",
		instead: aimed(`
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1}
settings: {osd_min_pg_log_entries: 8}
workload: {writers: 2, readers: 1, objects: 16, think: 100ms}
faults: [{kind: rot, every: 1s}, {kind: out, every: 2s}]
seconds: 10`),
	},
	{
		was:     "the source of a rollback was trimmed, because a later write hid that a member lacked the last slice",
		o:       Options{Seed: 5780, Mixed: true, LegacyMix: true, Scenario: decaying(1)},
		reaches: "pg resumes a rollback",
	},
	{
		was:     "a revert could not rule out a removal before a trimmed write, so snapshots lost the object",
		o:       Options{Seed: 954, Mixed: true, LegacyMix: true},
		reaches: "pg resolves an unfound object by itself",
	},
	{
		was: "checker: a hundred operations waited out one failure, and their history stayed undecided",
		o:   Options{Seed: 474, Mixed: true, LegacyMix: true},
	},
	{
		was: "requests with an epoch from stale monitors blocked their sessions long after the clients had the right map",
		o:   Options{Seed: 1032, Mixed: true, LegacyMix: true}, mistakes: true,
	},
	{
		was: "recovered monitors waited for dead OSDs, which osd lost rejected because the map showed them as up",
		o:   Options{Seed: 554, Mixed: true, LegacyMix: true}, mistakes: true,
	},
	{
		was: "monitors from a backup took a booting OSD for an old copy of its store, and it exited",
		o:   Options{Seed: 1823, Mixed: true, LegacyMix: true}, mistakes: true,
	},
	{
		was: "checker: an unfound clone that was made again from its head counted as deleted",
		o:   Options{Seed: 219, Mixed: true, LegacyMix: true}, mistakes: true,
	},
	{
		was: "a client took a late rejection for the reply to its resend, which then succeeded",
		o:   Options{Seed: 89, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "a mute that was made while the clock was years ahead lasted for years after a recovery from the OSDs",
		o:   Options{Seed: 30622, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "simulator: the operator let recovered monitors wait forever for a disk that had been replaced",
		o:   Options{Seed: 30824, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "restored monitors whose clock was behind gave a new map the epoch and creation time of a lost one",
		o:   Options{Seed: 30320, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "a PG with only an unfound object kept its reservations, so the backfills of another pool never started",
		o:   Options{Seed: 20264, Mixed: true, LegacyMix: true}, mistakes: true,
	},
	{
		was: "simulator: the operator ignored a PG outside the workload that waited for a lost OSD, and blocked the balancer",
		o:   Options{Seed: 30244, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "checker: a history stayed undecided, because the search overwrote a value that a later swap had found",
		o:   Options{Seed: 31090, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "simulator: an OSD stored a lost epoch while it shut down, and the operator never learned that it was a witness",
		o:   Options{Seed: 31512, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "simulator: the operator ignored MON_OLD_STATE from a copy that had lost only the confirmation of a recovery",
		o:   Options{Seed: 31945, Mixed: true, LegacyMix: true}, allFaults: true,
	},
	{
		was: "simulator: an OSD was marked in after it had been lost for good",
		o:   Options{Seed: 9206, Mixed: true, LegacyMix: true},
	},
	{
		was: "simulator: the end of one fault in a PG's metadata also ended the next one",
		o:   Options{Seed: 10514, Mixed: true, LegacyMix: true},
	},
	{
		was: "checker: an OSD that had announced its shutdown but was still running was assumed to serve under its old lease",
		o: Options{Seed: 409000072, Seconds: 17, Scenario: soaked("loaded",
			"all status-queries wipe-last-replica churn corrupt-pg-metadata disk double flap grow hang crash-after-activation late-timers link heartbeats-only corrupt-omap out isolate-pair recreate refuse rot scrub stop rolling-partition alternate-primaries twin")},
		reaches: "an osd that is no longer up still has a lease",
		instead: &Options{Mons: 1, OSDs: 3, PGs: 1, Seconds: 5, Faults: []string{"stop"}},
	},
}

// TestRegressions checks that each run that once exposed a bug passes, and that the bug's state is still reached.
func TestRegressions(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates long runs")
	const tries = 300
	for _, g := range regressions {
		t.Run(fmt.Sprint(g.o.Seed), func(t *testing.T) {
			t.Parallel()
			o := withoutFaults(g.o, "slow-link") // none was recorded with a slow link
			if !g.allFaults {
				o = withoutFaults(o, "clock-leap", "contend", "lag")
			}
			if !g.allFaults && !g.mistakes {
				o = withoutMistakes(o)
			}
			for n := range uint64(tries) {
				if o.Quiet = true; mustPass(t, o).Reached[g.reaches] > 0 || g.reaches == "" || t.Failed() {
					t.Logf("%s: reached in run %d", g.was, n+1)
					return
				}
				o.Luck = g.o.Luck + g.misses + n + 1
				if g.instead != nil {
					o = *g.instead
					o.Seed = n + 1
				}
			}
			t.Errorf("%s: none of %d runs reaches %q", g.was, tries, g.reaches)
		})
	}
}

// withoutMistakes leaves the operator's mistakes out of a mixed run, because most regressions were recorded without them.
func withoutMistakes(o Options) Options { return withoutFaults(o, mistakes...) }

// withoutFaults leaves some kinds of faults out of a mixed run.
func withoutFaults(o Options, kinds ...string) Options {
	if !o.Mixed {
		return o
	}
	plan := NewRunning(o).c.plan()
	o.Strikes = []Strike{}
	for _, s := range plan {
		if !slices.Contains(kinds, scenario.KindLabel(s.Kind)) {
			o.Strikes = append(o.Strikes, *s)
		}
	}
	return o
}

// aimed returns the options for a scenario that aims at a rare state.
func aimed(text string) *Options {
	s, err := scenario.Parse("aimed", []byte("name: aimed"+text))
	if err != nil {
		panic(err)
	}
	return &Options{Scenario: s}
}

// decaying returns a scenario in which disks corrupt objects while OSDs come and go, and the log is short.
func decaying(minSize int) *scenario.Scenario {
	return aimed(fmt.Sprintf(`
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: %d}
settings: {osd_min_pg_log_entries: 8}
workload: {writers: 2, readers: 1, objects: 16, think: 100ms}
seconds: 20
faults:
  - {kind: rot, every: 4s}
  - {kind: partial-write-bad-disk, every: 8s}
  - {kind: long-outage, every: 5s}
  - {kind: stop, every: 3s}
  - {kind: crash, every: 4s}
  - {kind: out, every: 12s}`, minSize)).Scenario
}

// soaked returns the named "make soak" scenario, with the fault kinds that were enabled in the run that exposed a bug.
func soaked(name, kinds string) *scenario.Scenario {
	s := read("../../test/soak-sim/" + name + ".yaml")
	for _, kind := range strings.Fields(kinds) {
		s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Every: s.Pace * time.Duration(len(strings.Fields(kinds)))})
	}
	s.Pace = 0
	return s
}

// idleCluster returns a clean cluster with one PG on three OSDs.
func idleCluster(t *testing.T) *Running {
	t.Helper()
	run := NewRunning(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, OSDs: 3, PGs: 1}})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	return run
}

// TestLaterWritesAreNotRequired checks that an activation is not blamed for lacking a write of a later interval.
func TestLaterWritesAreNotRequired(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	id := c.pgAt(0)
	p := c.osdCore(0).PG(id)
	for want, v := range []wire.PGVersion{{Epoch: p.Epoch() + 1, Seq: 1}, {Epoch: p.Epoch(), Seq: 1}} {
		if run.checkers.replicas.checkActivation(0, id, p, []write{{"reg.0", ackedWrite{version: v}}}); len(run.findings.violations) != want {
			t.Errorf("a write at %v, in e%d: %v", v, p.Epoch(), run.findings.violations)
		}
	}
}

// TestOnlyTheNewestIntervalIsActing checks that I11 blames the members of an interval for lacking a write until the PG
// has been active in a later one.
func TestOnlyTheNewestIntervalIsActing(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	id, ck := run.c.pgAt(0), run.checkers.replicas.redundancy
	p := run.c.osdCore(0).PG(id)
	absent := []write{{"reg.0", ackedWrite{version: wire.PGVersion{Epoch: p.Epoch(), Seq: 1}}}}
	ck.trackCalm()
	if ck.checkRedundancy(id, p, absent); len(run.findings.violations) != 1 {
		t.Errorf("the newest interval lacks a write: %v", run.findings.violations)
	}
	if older := p.History().Interval.First - 1; !ck.isSuperseded(id, older) {
		t.Errorf("the interval of e%d still counts as acting", older)
	}
}

// TestRemovedObjectsNeedNoBackup checks that an OSD is not needed for an object that another OSD still lists as
// missing, but that has been removed since.
func TestRemovedObjectsNeedNoBackup(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	c.osds[1].Crash(false)
	row := wire.AppendBody(nil, &wire.PGMissing{Object: wire.PGObject{Hash: c.keyOf("reg.0").Hash, Name: "reg.0"}, Need: wire.PGVersion{Epoch: 1, Seq: 1}})
	var txn store.Txn
	txn.SetRows(c.pgAt(0), store.Row{Key: "missing/reg.0", Value: row})
	if err := c.osds[1].Store().Submit(&txn, func(error) {}); err != nil {
		t.Fatal(err)
	}
	c.osds[1].Store().Commit(1)
	if run.checkers.needs.hasBackups(0) {
		t.Error("no disk has the missing object, but osd.0 is not needed")
	}
	run.ledger.acked["reg.0"] = ackedWrite{version: wire.PGVersion{Epoch: 1, Seq: 2}, removed: true}
	if !run.checkers.needs.hasBackups(0) {
		t.Error("osd.0 is needed for a removed object")
	}
}
