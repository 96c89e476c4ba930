package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// checkCases lists cluster states and the health checks that they raise. A case that raises no check stays just below
// the threshold that the preceding case crosses.
var checkCases = []struct {
	name  string
	setup func(*cluster)
	want  []string // all checks, in order
	has   []string // substrings of the checks' details, explanation and advice
}{
	{name: "healthy", setup: func(*cluster) {}},

	{"monitor down", func(c *cluster) { c.Pass(0); c.Now.Mono += 3 * time.Second; delete(c.Follows, "c") },
		[]string{"WARN MON_DOWN 1: mon.c is not responding"}, []string{"mon.c last responded 3.0 s ago", "if one more fails", "zeph mon rm c"}},
	{"monitor joining", func(c *cluster) { c.Learner = "d"; c.Pass(5 * time.Second) },
		[]string{"WARN MON_JOINING 1: mon.d has not finished joining"}, []string{"zeph mon rm d --yes"}},
	{"slow monitor", func(c *cluster) { c.Follows["b"].SlowCommit = 800; c.Pass(time.Second) },
		[]string{"WARN MON_SLOW_COMMIT 1: mon.b has a slow disk"}, []string{"mon.b takes 800 ms", "zeph mon raft"}},
	{"election timeouts differ", func(c *cluster) {
		c.Follows["b"].ElectionTimeout, c.Follows["c"].ElectionTimeout = 500, 2000
		c.Pass(time.Second)
	}, []string{"WARN MON_TIMEOUT_MISMATCH 2: the monitors have different election timeouts"},
		[]string{"mon.c has an election timeout of 2s", "--election-timeout"}},
	{name: "election timeout unknown", setup: func(c *cluster) { c.Follows["b"].ElectionTimeout = 2000; c.Pass(time.Second) }},
	{"stray monitor", func(c *cluster) { c.Strays = []string{"c"}; c.Pass(5 * time.Second) },
		[]string{"ERR MON_STRAY 1: mon.c has a different state from the other monitors"}, []string{"stop mon.c"}},
	{"stray leader", func(c *cluster) { c.Strays = []string{"b", "c"}; c.Pass(5 * time.Second) },
		[]string{"ERR MON_STRAY 1: mon.a has a different state from the other monitors"}, []string{"stop mon.a"}},
	{name: "monitor late", setup: func(c *cluster) { delete(c.Follows, "c"); c.Pass(2999 * time.Millisecond) }},
	{"clock behind", func(c *cluster) { c.Follows["b"].Clock = -600; c.Pass(time.Second); c.Pass(time.Second) },
		[]string{"WARN MON_CLOCK_SKEW 1: the clock of mon.b differs from the leader's"}, []string{"is 0.6 s behind the leader, mon.a"}},
	{name: "clock behind, or two reports delayed", setup: func(c *cluster) { c.Follows["b"].Clock = -600; c.Pass(time.Second) }},
	{name: "reports delayed together", setup: func(c *cluster) { c.Follows["b"].Clock = -600; c.Pass(0); c.Pass(0); c.Pass(0) }},
	{"clock ahead", func(c *cluster) { c.Follows["b"].Clock = 600 },
		[]string{"WARN MON_CLOCK_SKEW 1: the clock of mon.b differs from the leader's"}, []string{"is 0.6 s ahead of the leader"}},
	{name: "clock ahead as allowed", setup: func(c *cluster) { c.Follows["b"].Clock = 500 }},
	{"monitors apart", func(c *cluster) { reportSilence(c, 5000, 5) },
		[]string{"WARN MON_NETSPLIT 1: mon.b and mon.c cannot reach each other"}, []string{"mon.b cannot reach mon.c: no reply for 5.0 s"}},
	{name: "monitors briefly apart", setup: func(c *cluster) { reportSilence(c, 4999, 5) }},
	{name: "monitor was silent before the election", setup: func(c *cluster) { reportSilence(c, 20_000, 4) }},
	{name: "monitor has just restarted", setup: func(c *cluster) {
		c.Pass(0)
		restarted := c.Follows["c"]
		delete(c.Follows, "c")
		reportSilence(c, 20_000, 20)
		c.Follows["c"] = restarted
		reportSilence(c, 20_000, 4)
	}},
	{"old state", func(c *cluster) { c.State.Outdated = softstate.Outdated{OSD: 2, Epoch: 9, At: c.Now.Mono} },
		[]string{"ERR MON_OLD_STATE 1: the monitors have an old state: their newest map has epoch 1, but osd.2 has a map of epoch 9"}, nil},
	{"old state with a higher epoch", func(c *cluster) {
		c.State.Outdated = softstate.Outdated{OSD: 2, Epoch: 1, Diverged: true, At: c.Now.Mono}
	}, []string{"ERR MON_OLD_STATE 1: the monitors have an old state: they never received osd.2's map of epoch 1"}, nil},
	{"recovery is not confirmed", func(c *cluster) { c.Unconfirmed = 1; c.State.NoteWitness(0, 1, c.Now.Mono) },
		[]string{"ERR MON_UNCONFIRMED 3: the recovered monitors are waiting for osd.1, osd.2, osd.3"}, []string{"zeph osd lost 1 2 3 --yes"}},
	{"orphans", func(c *cluster) { c.Beacons[1].Orphans = []wire.Orphans{{Pool: 1, Objects: 20}, {Pool: 9, Objects: 1}} },
		[]string{"WARN OSD_ORPHANED_OBJECTS 2: objects outside any PG are kept on osd.1"},
		[]string{"20 objects", "of pool data (id 1)", "of a removed pool (id 9)", "store orphans export"}},
	{"split brain", func(c *cluster) {
		c.SplitBrains = map[osdmap.OSDID]softstate.SplitBrain{1: {Host: "far", PGs: []string{"1.0", "1.3"}}}
	},
		[]string{"WARN OSD_SPLIT_BRAIN 1: a rejected directory of osd.1 may hold acknowledged writes"},
		[]string{"on far may have served 2 PGs alone: 1.0 1.3", "zeph osd dismiss 1 --yes"}},
	{"too many PGs", func(c *cluster) {
		c.Beacons[1].Copies, c.Beacons[1].MaxCopies = 300, 273
		c.Beacons[2].Copies, c.Beacons[2].MaxCopies = 273, 273
	},
		[]string{"WARN OSD_TOO_MANY_PGS 1: the memory limit is too low for the number of PGs on osd.1"},
		[]string{"has 300 PGs, and memory for 273", "at least 600"}},
	{"backfill mismatch", func(c *cluster) { c.PGs[0].Mismatch = wire.CountMismatch{OSD: 3, Primary: 20} },
		[]string{"WARN PG_BACKFILL_MISMATCH 1: the backfill of 1 PG ends with the wrong number of objects"},
		[]string{"pg 1.0: backfill leaves osd.3 with 0 objects, but the primary has 20", "zeph osd out 3"}},
	{"kept replicas", func(c *cluster) { c.Beacons[1].KeptPGs = 2 },
		[]string{"WARN OSD_KEPT_PGS 1: obsolete data is kept in 2 PG replicas on osd.1"}, []string{"zeph osd release 1 --yes"}},
	{name: "old state no longer reported", setup: func(c *cluster) {
		c.State.Outdated = softstate.Outdated{OSD: 2, Epoch: 9, At: c.Now.Mono - 10*time.Second}
	}},

	{"OSD down", func(c *cluster) { c.Down(3); c.Pass(20 * time.Second) },
		[]string{"WARN OSD_DOWN 1: osd.3 (host h3) is down"}, []string{"has been down for 20 s; will be marked out in 40 s", "start osd.3 again on host h3"}},
	{"two OSDs down", func(c *cluster) { c.Down(0, 3) },
		[]string{"WARN OSD_DOWN 2: 2 OSDs are down: osd.0, osd.3"}, []string{"will not be marked out: mon_osd_max_auto_out_ratio allows 1 of 4 OSDs out"}},
	{"two OSDs held by one limit", func(c *cluster) { c.Down(0, 3); c.Settings.DownOutInterval = 0 },
		[]string{"WARN OSD_DOWN 2: 2 OSDs are down: osd.0, osd.3"}, []string{"interval is 0\nosd.3 (host h3) has been down for 0 s; will not be marked out either\n"}},
	{"OSD down before the election", func(c *cluster) { c.Down(3); c.Pass(time.Second); c.State.Since = c.Now.Mono },
		[]string{"WARN OSD_DOWN 1: osd.3 (host h3) is down"}, []string{"zeph lab osd resume 3"}},
	{name: "OSD down and out", setup: func(c *cluster) { c.Down(3); c.Out(3) }},
	{"most OSDs silent", silent(10*time.Second, 1, 2, 3),
		[]string{"WARN OSD_SILENT 3: 3 OSDs are sending no beacons but are still marked up: osd.1, osd.2, osd.3"}, []string{"it hears from only 1 of 4 OSDs", "zeph osd down 1 2 3"}},
	{name: "most OSDs late", setup: silent(9*time.Second, 1, 2, 3)},
	{name: "few OSDs silent", setup: silent(10*time.Second, 2, 3)},
	{"host in maintenance", func(c *cluster) { c.NoOut = []string{"h1"} },
		[]string{"WARN OSD_FLAGS 1: host h1 is in maintenance (noout)"}, []string{"noout applies to osd.1", "zeph host maintenance exit h1"}},
	{"flag", func(c *cluster) {
		c.SetFlags(osdmap.FlagNoOut)
		c.Log = []wire.LogLine{{Who: "client.old", Text: "flag set: flag noout is set"}, {Who: "client.ann", Time: c.Now.Wall - 5000, Text: "flag set: flag noout is set"}}
	}, []string{"WARN OSDMAP_FLAGS 1: flag noout is set"}, []string{"set by client.ann 5 s ago", "zeph flag unset noout"}},
	{name: "flag of the leader", setup: func(c *cluster) { c.SetFlags(osdmap.FlagNearFull) }},
	{"too few OSDs", func(c *cluster) { c.Settings.DefaultSize = 5 },
		[]string{"WARN TOO_FEW_OSDS 1: the cluster has 4 OSDs, but a new pool needs 5 by default"}, []string{"osd_pool_default_size 4"}},
	{name: "just enough OSDs", setup: func(c *cluster) { c.Settings.DefaultSize = 4 }},
	{"OSD clock far off", func(c *cluster) { c.Beacons[2].Clock = -301_000; c.Pass(3 * time.Second) },
		[]string{"WARN OSD_CLOCK_SKEW 1: osd.2 has a clock that is far from the monitors' time"}, []string{"osd.2 (host h2) is 5 min 1 s behind the monitors"}},
	{name: "OSD clock a little off", setup: func(c *cluster) { c.Beacons[2].Clock = 300_000; c.Pass(3 * time.Second) }},
	{name: "OSD clock briefly off", setup: func(c *cluster) { c.Beacons[2].Clock = -301_000; c.Pass(2 * time.Second) }},
	{"backfill stalled", backfills(3*time.Minute, 0),
		[]string{"WARN PG_RECOVERY_STALLED 2: 2 PGs are making no progress with recovery or backfill"},
		[]string{"pg 1.0 has copied no object for 3 min", "for objects to reach osd.2", "waiting for a reservation"}},
	{"backfill waits for a former member", func(c *cluster) {
		c.PGs[1].Blocked = []osdmap.OSDID{3}
		backfills(3*time.Minute, 0)(c)
	},
		[]string{"WARN PG_RECOVERY_STALLED 2: 2 PGs are making no progress with recovery or backfill"},
		[]string{"it is waiting for osd.3"}},
	{name: "backfill briefly stalled", setup: backfills(179*time.Second, 0)},
	{name: "backfill queued behind a slow one", setup: backfills(time.Hour, 1)},
	{"backfill stalled while another PG recovers", func(c *cluster) {
		backfills(3*time.Minute, 0)(c)
		c.PGs[1].Recovered++
	}, []string{"WARN PG_RECOVERY_STALLED 1: 1 PG is making no progress with recovery or backfill"}, []string{"pg 1.0"}},
	{"scrub overdue", scrubbed(253*time.Hour, 294*time.Hour),
		[]string{"WARN PG_NOT_SCRUBBED 1: 1 PG has not been scrubbed in time"}, []string{"pg 1.1 was last scrubbed 10 d 13 h ago", "zeph pg scrub 1.1"}},
	{"deep scrub overdue", func(c *cluster) {
		scrubbed(252*time.Hour, 295*time.Hour)(c)
		c.EditPool(func(p *osdmap.Pool) { p.Flags = osdmap.PoolNoDeepScrub })
	}, []string{"WARN PG_NOT_DEEP_SCRUBBED 1: 1 PG has not been deep-scrubbed in time"}, []string{"zeph pool set data nodeep-scrub false"}},
	{name: "scrub warnings off", setup: func(c *cluster) {
		scrubbed(300*time.Hour, 300*time.Hour)(c)
		c.Settings.ScrubOverdue, c.Settings.DeepScrubOverdue = 0, 0
	}},
	{"deep scrub in the future", scrubbed(-24*time.Hour, -25*time.Hour),
		[]string{"WARN PG_NOT_DEEP_SCRUBBED 1: 1 PG has not been deep-scrubbed in time"}, []string{"by a clock that was ahead"}},
	{"never deep-scrubbed", func(c *cluster) {
		scrubbed(0, 295*time.Hour)(c)
		c.PGs[1].Born, c.PGs[1].DeepScrub = c.PGs[1].DeepScrub, 0
	},
		[]string{"WARN PG_NOT_DEEP_SCRUBBED 1: 1 PG has not been deep-scrubbed in time"}, []string{"pg 1.1 has never been deep-scrubbed"}},
	{name: "new PG", setup: func(c *cluster) { c.PGs[1].Born = uint64(c.Now.Wall) }},
	{"scrubbed on time by a wrong clock", func(c *cluster) {
		scrubbed(400*time.Hour, 400*time.Hour)(c)
		c.Beacons[1].Clock = -400 * 3600_000
		c.Pass(3 * time.Second)
	}, []string{"WARN OSD_CLOCK_SKEW 1: osd.1 has a clock that is far from the monitors' time"}, nil},
	{"clock drifts", func(c *cluster) {
		c.Beacons[0].Drifts, c.Beacons[1].Drifts = []wire.Drift{{OSD: 2, Parts: -20_000}}, []wire.Drift{{OSD: 2, Parts: -20_000}}
	}, []string{"ERR OSD_CLOCK_DRIFT 2: the clock of osd.2 runs at a different rate than other OSDs' clocks"}, []string{"slower than the clock of osd.0", "stop osd.2 (host h2)"}},
	{name: "clock drifts as allowed", setup: func(c *cluster) {
		c.Beacons[0].Drifts = []wire.Drift{{OSD: 2, Parts: 10_000}, {OSD: 3, Parts: -10_000}}
	}},

	{"pings lost both ways", func(c *cluster) {
		c.Beacons[0].Unheard, c.Beacons[1].Unheard = []wire.Unheard{{OSD: 1, Reason: wire.Silent, For: 2500}}, []wire.Unheard{{OSD: 0, Reason: wire.Silent, For: 2500}}
	}, []string{"WARN OSD_HEARTBEAT 1: 2 OSDs cannot reach other OSDs that are up: osd.0, osd.1"}, []string{"osd.0 and osd.1 cannot reach each other: silent for 2.5 s\n"}},
	{"pings lost one way", func(c *cluster) {
		c.Beacons[0].Unheard, c.Beacons[1].Hears = []wire.Unheard{{OSD: 1, Reason: wire.Silent, For: 2500}}, []wire.Heard{{OSD: 0}}
	}, []string{"WARN OSD_HEARTBEAT 1: osd.0 cannot reach another OSD that is up"}, []string{"osd.1 can reach osd.0, but osd.0 cannot reach osd.1"}},
	{name: "pings lost to an OSD that is down", setup: func(c *cluster) {
		c.Down(3)
		c.Out(3)
		c.Beacons[0].Unheard = []wire.Unheard{{OSD: 3, Reason: wire.Silent}}
	}},
	{"slow pings", func(c *cluster) { c.Beacons[0].Hears = []wire.Heard{{OSD: 1, RTT: 500_000, Last: 700_000}} },
		[]string{"WARN OSD_SLOW_PING_TIME_BACK 1: pings between OSDs take up to 500 ms"}, []string{"round trip from osd.0 to osd.1: 500 ms on average, most recently 700 ms"}},
	{"pings outlast the lease", slowOSD(8*time.Second, 900_000),
		[]string{"WARN OSD_SLOW_PING_TIME_BACK 2: pings between OSDs take up to 900 ms, to and from osd.2 (host h2), which blocks reads"},
		[]string{"zeph pool set data read_lease_interval 1.8s", "zeph osd out 2"}},
	{"a longer lease needs a longer grace", slowOSD(2*time.Second, 900_000),
		[]string{"WARN OSD_SLOW_PING_TIME_BACK 2: pings between OSDs take up to 900 ms, to and from osd.2 (host h2), which blocks reads"},
		[]string{"zeph config set osd osd_heartbeat_grace 4.5s"}},
	{name: "pings fit the lease again", setup: slowOSD(8*time.Second, 599_000)},
	{name: "slow pings that no lease depends on", setup: func(c *cluster) {
		c.Settings.Grace = 8 * time.Second
		c.Beacons[0].Hears = []wire.Heard{{OSD: 3, RTT: 900_000, Last: 900_000}}
	}},
	{name: "pings just fast enough", setup: func(c *cluster) { c.Beacons[0].Hears = []wire.Heard{{OSD: 1, RTT: 499_999}} }},
	{"client cut off", cutOff(3000, 0),
		[]string{"WARN OSD_UNREACHABLE 1: clients cannot reach osd.2"}, []string{"at h2:6800: no connection from 1 client for 3.0 s", "nc -vz h2 6800"}},
	{name: "client briefly cut off", setup: cutOff(2999, 0)},
	{name: "client no longer cut off", setup: cutOff(3000, 12*time.Second)},
	{"gateway clock", gatewayClock(0, 1, -3_600_000),
		[]string{"WARN S3_CLOCK_SKEW 1: the clock of an S3 gateway is far from the monitors' time"},
		[]string{"client.s3 on gw is 60 min 0 s behind the monitors'"}},
	{name: "gateway clock corrected", setup: gatewayClock(0, -3_600_000, 0)},
	{name: "gateway with a wrong clock gone", setup: gatewayClock(21*time.Second, -3_600_000)},

	{"full", used(95), []string{"ERR OSD_FULL 1: osd.1 is full"}, []string{"osd.1 (host h1) has used 95", "zeph balancer eval"}},
	{"too full for backfill", used(94), []string{"WARN OSD_BACKFILLFULL 1: osd.1 is too full for backfill"}, nil},
	{"nearly full", used(85), []string{"WARN OSD_NEARFULL 1: osd.1 is nearly full"}, nil},
	{"every host holds a replica", func(c *cluster) {
		c.EditPool(func(p *osdmap.Pool) { p.Size = 4 })
		used(85)(c)
	}, []string{"WARN OSD_NEARFULL 1: osd.1 is nearly full"}, []string{"add an OSD to host h1, or add a host"}},
	{"a shared file system is nearly full", func(c *cluster) {
		for id := range osdmap.OSDID(2) {
			c.Beacons[id].Used, c.Beacons[id].Volume = 80*softtest.GiB, wire.Volume{ID: 7, Free: 20 * softtest.GiB}
		}
	}, []string{"WARN OSD_NEARFULL 2: 2 OSDs are nearly full: osd.0, osd.1"},
		[]string{"osd.0, osd.1 share a file system that has only 20 GiB free"}},
	{name: "not nearly full", setup: used(84)},
	{"replica rejects a write", rejected(55),
		[]string{"ERR OSD_WRITEFULL 1: osd.1 is too full for large writes"}, []string{"accepts writes of at most 2.4 MiB", "make space on osd.1"}},
	{"store rejects a transaction", func(c *cluster) {
		c.Beacons[1].FailedPGs, c.Beacons[1].FailedSome = 2, []wire.FailedPG{{PG: wire.PG{Pool: 1}, Why: "beyond a limit"}}
	}, []string{"ERR PG_REPLICA_FAILED 2: 2 PG replicas failed on osd.1"},
		[]string{"pg 1.0 on osd.1: a transaction was rejected: beyond a limit", "restart osd.1"}},
	{"object cannot be copied", func(c *cluster) {
		c.PGs[0].Rejected = wire.RejectedObject{Count: 1, Object: "tagged", OSD: 2, Why: "too many attributes"}
	}, []string{"ERR PG_DAMAGED 1: object data/tagged cannot be copied"},
		[]string{"pg 1.0: object data/tagged cannot be copied to osd.2: too many attributes", "remove the objects"}},
	{name: "rejected write would fit now", setup: rejected(40)},
	{"backfill waits for space", func(c *cluster) {
		c.PGs[0].State, c.PGs[0].TooFull = "active+remapped+backfill_toofull", []osdmap.OSDID{3}
	}, []string{"WARN OSD_BACKFILLFULL 1: osd.3 is too full for backfill", "WARN PG_BACKFILL_FULL 1: backfill of 1 PG has stopped because osd.3 is too full"},
		[]string{"waiting for space on osd.3"}},
	{"backfill waits for a nearly full OSD", func(c *cluster) {
		used(88)(c)
		c.PGs[0].State, c.PGs[0].TooFull = "active+remapped+backfill_toofull", []osdmap.OSDID{1}
	}, []string{
		"WARN OSD_BACKFILLFULL 1: osd.1 is too full for backfill", "WARN OSD_NEARFULL 1: osd.1 is nearly full",
		"WARN PG_BACKFILL_FULL 1: backfill of 1 PG has stopped because osd.1 is too full",
	}, nil},
	{"recovery waits for space", func(c *cluster) {
		c.PGs[0].State, c.PGs[0].TooFull = "active+recovery_toofull+degraded", []osdmap.OSDID{2}
	}, []string{"ERR PG_RECOVERY_FULL 1: recovery of 1 PG has stopped because osd.2 is too full", "WARN OSD_BACKFILLFULL 1: osd.2 is too full for backfill",
		"WARN PG_DEGRADED 1: 1 PG has fewer copies than it should"}, []string{"make space on osd.2"}},
	{"quota", func(c *cluster) {
		c.EditPool(func(p *osdmap.Pool) { p.Quota.MaxObjects, p.Flags = 20, osdmap.PoolFullQuota })
	},
		[]string{"WARN POOL_FULL 1: pool data has reached its quota"}, []string{"holds 20 MiB in 20 objects", "zeph pool quota data --objects 40"}},
	{"quota of bytes", func(c *cluster) {
		c.EditPool(func(p *osdmap.Pool) { p.Quota.MaxBytes, p.Flags = 16*softtest.MiB, osdmap.PoolFullQuota })
	},
		[]string{"WARN POOL_FULL 1: pool data has reached its quota"}, []string{"its quota is 16 MiB", "zeph pool quota data --bytes 32MiB"}},
	{"omaps that an old quota does not count", func(c *cluster) {
		c.EditPool(func(p *osdmap.Pool) { p.Quota.MaxBytes = 30 * softtest.MiB })
		c.PGs[0].OmapBytes = 50 * softtest.MiB
	}, []string{"WARN POOL_NEAR_FULL 1: pool data would be full or nearly full if its quota counted omaps"},
		[]string{"50 MiB of omaps do not count yet", "zeph pool quota data --bytes 120MiB"}},
	{name: "omaps well below an old quota", setup: func(c *cluster) {
		c.EditPool(func(p *osdmap.Pool) { p.Quota.MaxBytes = 30 * softtest.MiB })
		c.PGs[0].OmapBytes = 6 * softtest.MiB
	}},
	{"slow disk", commits(25, 25, 100, 25),
		[]string{"WARN OSD_SLOW_COMMIT 1: osd.2 has a slow disk"}, []string{"takes 100 ms per commit; the median of the other OSDs is 25 ms"}},
	{name: "all disks slow", setup: commits(26, 26, 100, 26)},
	{name: "slower disk that is still fast", setup: commits(1, 1, 99, 1)},
	{"damaged reads", func(c *cluster) { c.Beacons[3].Damaged = 2 },
		[]string{"WARN OSD_TOO_MANY_REPAIRS 1: osd.3 has read corrupt data"}, []string{"2 corrupt reads", "zeph osd drain 3"}},
	{"slow operations", func(c *cluster) {
		c.Beacons[0].SlowOps, c.Beacons[0].Slowest = 5, []wire.SlowOp{
			{PG: wire.PG{Pool: 1}, Type: wire.TypeWrite, Object: "dog", For: 31_000, Waits: "for osd.2", OSDs: []osdmap.OSDID{2}},
			{PG: wire.PG{Pool: 1}, Type: wire.TypeWrite, Object: "cat", For: 40_000, Waits: "for osd.2", OSDs: []osdmap.OSDID{2}},
		}
	}, []string{"WARN SLOW_OPS 5: 5 operations are slow; the oldest is on osd.0: write data/cat has waited 40 s for osd.2"}, []string{"and 3 more", "check osd.2 (host h2)"}},

	{"PG peers", func(c *cluster) { c.PGs[1].State = "peering" },
		[]string{"WARN PG_AVAILABILITY 1: 1 PG is not serving clients"}, []string{"pg 1.1 of data is peering, acting [osd.1 osd.2 osd.3]\n", "zeph pg query 1.1", "wait a few seconds"}},
	{"PG down", func(c *cluster) { c.Down(3); c.PGs[1].State, c.PGs[1].Blocked = "down", []osdmap.OSDID{3} },
		[]string{"ERR PG_AVAILABILITY 1: 1 PG is not serving clients", "WARN OSD_DOWN 1: osd.3 (host h3) is down"}, []string{"start the OSDs that they are waiting for: osd.3"}},
	{"PG needs a second log", func(c *cluster) {
		c.Down(2, 3)
		c.PGs[1].State, c.PGs[1].Blocked, c.PGs[1].Unconfirmed = "down", []osdmap.OSDID{2, 3}, []osdmap.OSDID{1}
	}, []string{"ERR PG_AVAILABILITY 1: 1 PG is not serving clients", "WARN OSD_DOWN 2: 2 OSDs are down: osd.2, osd.3"},
		[]string{"waiting for osd.2, osd.3: osd.1 stopped uncleanly", "zeph osd lost 2 3 --yes"}},
	{"PG below min_size", func(c *cluster) { c.Down(2, 3); c.PGs[1].State = "peered" },
		[]string{"WARN OSD_DOWN 2: 2 OSDs are down: osd.2, osd.3", "WARN PG_AVAILABILITY 1: 1 PG is not serving clients"}, []string{"it has 1 copy, and min_size is 2"}},
	{name: "PG not reported yet", setup: func(c *cluster) { delete(c.Beacons, 0) }},
	{"copies missing", func(c *cluster) { c.PGs[0].State, c.PGs[0].Degraded = "active+degraded", 6 },
		[]string{"WARN PG_DEGRADED 1: 6 of 60 object copies missing (10.0 %), in 1 PG"}, []string{"6 copies missing", "no data has been lost", "wait: recovery is in progress"}},
	{"unfound", func(c *cluster) { c.PGs[0].Unfound, c.PGs[1].Unfound = 1, 2 },
		[]string{"ERR OBJECT_UNFOUND 3: 3 objects unfound, in 2 PGs"}, []string{"zeph pg unfound list 1.0"}},
	{"inconsistent", func(c *cluster) { c.PGs[1].Damaged = 2 },
		[]string{"ERR PG_DAMAGED 2: 2 objects inconsistent, in 1 PG"}, []string{"zeph pg repair 1.1"}},
	{"damaged copy", func(c *cluster) { c.PGs[0].Anew = []osdmap.OSDID{2} },
		[]string{"WARN PG_COPY_DAMAGED 1: 1 PG has a corrupt replica"}, []string{"is being backfilled from the others", "zeph pg query 1.0", "zeph osd drain 2"}},
	{"damaged copy that is needed", func(c *cluster) { c.PGs[0].State, c.PGs[0].Anew = "incomplete", []osdmap.OSDID{2} },
		[]string{"ERR PG_AVAILABILITY 1: 1 PG is not serving clients", "ERR PG_COPY_DAMAGED 1: 1 PG has a corrupt replica"}, nil},

	{"one copy", func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.Size, p.MinSize = 1, 1 }) },
		[]string{"WARN POOL_NO_REDUNDANCY 1: pool data has only one copy of each object"}, []string{"zeph pool set data size 3"}},
	{"unfinished restore", func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.Application = "restoring:ab,s3" }) },
		[]string{"WARN POOL_RESTORE_UNFINISHED 1: the restore of pool data has not finished"},
		[]string{"the id ab has not finished, and S3 gateways wait", "zeph backup abandon"}},
	{"restore with losses", func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.Application = "restored-in-part:ab" }) },
		[]string{"WARN POOL_RESTORE_UNFINISHED 1: the restore of pool data has ended without some objects"}, nil},
	{"resize that waits", func(c *cluster) { pauseResize(c); c.Pass(10 * time.Minute) },
		[]string{"WARN POOL_RESIZE_WAITS 1: the resize of pool data waits while the pool has the flag nopgchange"},
		[]string{"growing to 8 PGs: 2 split, 2 placed; no step for 10", "zeph pool set data nopgchange false"}},
	{name: "resize that has not waited long", setup: func(c *cluster) { pauseResize(c); c.Pass(9 * time.Minute) }},
	{"too few PGs", func(c *cluster) { c.Autoscale = map[osdmap.PoolID]string{1: "warn"} },
		[]string{"WARN POOL_TOO_FEW_PGS 1: pool data has 2 PGs, and should have 32"}, []string{"zeph pool set data pg_num 32"}},
	{name: "too few PGs, but about to grow", setup: func(c *cluster) { c.Autoscale = map[osdmap.PoolID]string{1: "on"} }},
	{"more copies than hosts", func(c *cluster) { c.View().Mappings.ShortPools(); c.EditPool(func(p *osdmap.Pool) { p.Size = 5 }) },
		[]string{"WARN POOL_TOO_FEW_PLACES 1: pool data needs 5 copies, but rule by_host finds OSDs for only 4: root default has 4 usable hosts"}, []string{"only 4 of its 5 copies: root default has 4 usable hosts\n", "zeph pool set data size 4"}},
	{name: "as many copies as hosts", setup: func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.Size = 4 }) }},
	{"too few OSDs in", func(c *cluster) { c.Out(1, 2) },
		[]string{"WARN PG_NO_PLACE 2: rule by_host is not satisfied in 2 PGs of pool data: root default has 2 usable hosts, and osd.1, osd.2 are out"},
		[]string{"pg 1.0 has up [osd.", "zeph osd in 1 2"}},
	{"two take steps", shareHost,
		[]string{"WARN POOL_SHARED_HOST 1: pool data has several copies on one host in 1 PG"},
		[]string{"maps pg 1.0 to osd.0 (host h0) and osd.1 (host h0)"}},
	{"pgp_num left behind", func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.PGPNum = 1 }) },
		[]string{"WARN SMALLER_PGP_NUM 1: pool data has pg_num 2, but pgp_num 1"}, []string{"zeph pool set data pgp_num 2"}},
	{name: "pgp_num being raised", setup: func(c *cluster) {
		c.Edit(func(ch *osdmap.Change) { ch.Require = osdmap.FeatureSplit })
		c.EditPool(func(p *osdmap.Pool) { p.PGPNum, p.PGPNumTarget = 1, 2 })
	}},

	{"disk grown", sizes(1024, 2048, 1024, 1024), []string{"WARN OSD_WEIGHT_MISMATCH 1: osd.1 has a CRUSH weight that no longer fits its capacity"},
		[]string{"osd.1 (host h1) has grown to 2.0 TiB", "zeph crush weight osd.1 2.000"}},
	{name: "disk slightly larger", setup: sizes(1024, 1220, 1024, 1024)},
	{name: "weight set by hand", setup: func(c *cluster) { sizes(1024, 2048, 1024, 1024)(c); c.Fitted[1] = crush.One / 2 }},
	{"disk shrunk", sizes(1024, 512, 1024, 1024), []string{"WARN OSD_WEIGHT_MISMATCH 1: osd.1 has a CRUSH weight that no longer fits its capacity"},
		[]string{"has shrunk to 512 GiB", "zeph crush weight osd.1 0.500"}},
	{name: "shared file system fills", setup: sizes(500, 600, 700, 900)},

	{"disk moved next to an OSD without a record", func(c *cluster) {
		c.Sites = map[osdmap.OSDID]softstate.Site{3: {Bucket: "h3", Home: softstate.Machine{Name: "h3", Host: "h3"}, Now: softstate.Machine{Name: "h1", Host: "h1"}}}
	}, []string{"WARN OSD_HOST_MISMATCH 1: osd.3 has moved to another machine, but is still in its old CRUSH host"},
		[]string{"together with osd.1 (host h1)", "zeph crush move osd.3 host=h1\n"}},

	{"client cut off from loopback", func(c *cluster) { onLoopback(c); cutOff(3000, 0)(c) },
		[]string{"WARN OSD_UNREACHABLE 1: clients cannot reach osd.2"}, []string{"loopback address of osd.2: set --public-network"}},
	{"pings lost to loopback", func(c *cluster) {
		onLoopback(c)
		c.Beacons[0].Unheard = []wire.Unheard{{OSD: 2, Reason: wire.Refused, For: 2500}}
	}, []string{"WARN OSD_HEARTBEAT 1: osd.0 cannot reach another OSD that is up"}, []string{"loopback address of osd.2"}},
	{"client cut off from a lost address", func(c *cluster) { c.Beacons[2].LostAddr = "10.0.0.2"; cutOff(3000, 0)(c) },
		[]string{"WARN OSD_UNREACHABLE 1: clients cannot reach osd.2"}, []string{"osd.2 (host h2) no longer has the address 10.0.0.2"}},
	{"pings lost to a lost address", func(c *cluster) {
		c.Beacons[2].LostAddr, c.Beacons[0].Unheard = "10.0.0.2", []wire.Unheard{{OSD: 2, Reason: wire.Silent, For: 2500}}
	}, []string{"WARN OSD_HEARTBEAT 1: osd.0 cannot reach another OSD that is up"}, []string{"no longer has the address 10.0.0.2"}},
	{name: "loopback that everyone reaches", setup: onLoopback},
}

func TestChecks(t *testing.T) {
	t.Parallel()
	for _, tc := range checkCases {
		t.Run(tc.name, func(t *testing.T) {
			c := softtest.New()
			tc.setup(c)
			faults := new(Checker).Health(c.View(), nil, mayNameAll).Checks
			var got, texts []string
			for _, f := range faults {
				texts = slices.Concat(texts, f.Detail, []string{f.Why}, f.Next)
				got = append(got, brief(f))
				checkCommands(t, &f)
			}
			if !slices.Equal(got, tc.want) {
				t.Fatalf("faults:\n got %q\nwant %q", got, tc.want)
			}
			text := strings.Join(texts, "\n")
			for _, part := range tc.has {
				if !strings.Contains(text, part) {
					t.Errorf("%q is not in:\n%s", part, text)
				}
			}
		})
	}
}

// TestEachCodeHasACase checks that TestChecks covers every health code.
func TestEachCodeHasACase(t *testing.T) {
	t.Parallel()
	var all []string
	for _, tc := range checkCases {
		all = append(all, tc.want...)
	}
	for _, code := range status.Codes {
		if !strings.Contains(strings.Join(all, "\n"), " "+code+" ") {
			t.Errorf("no case has %s", code)
		}
	}
}
