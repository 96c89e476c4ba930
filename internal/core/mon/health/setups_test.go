package health

import (
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// These functions put a cluster into the states that checkCases lists.

// used returns a setup in which osd.1 has used a percentage of its disk.
func used(percent uint64) func(*cluster) {
	return func(c *cluster) { c.Beacons[1].Used = percent * softtest.GiB }
}

// commits returns a setup in which the disks have the given commit latencies, in milliseconds.
func commits(ms ...uint32) func(*cluster) {
	return func(c *cluster) {
		for id, n := range ms {
			c.Beacons[osdmap.OSDID(id)].Commit = 1000 * n
		}
	}
}

// rejected returns a setup in which osd.0 has rejected a 3 MiB write that did not fit on osd.1's 82 MiB disk. The
// parameter used is that disk's usage in MiB.
func rejected(used uint64) func(*cluster) {
	return func(c *cluster) {
		c.Beacons[0].Rejected = []wire.RejectedWrite{{OSD: 1, Bytes: 3 * softtest.MiB}}
		c.Beacons[1].Size, c.Beacons[1].Used = 82*softtest.MiB, used*softtest.MiB
	}
}

// silent returns a setup in which some OSDs have sent no beacon for d.
func silent(d time.Duration, ids ...osdmap.OSDID) func(*cluster) {
	return func(c *cluster) {
		c.Pass(0)
		for _, id := range ids {
			delete(c.Beacons, id)
		}
		c.State.Since -= time.Minute
		c.Now.Mono += d
	}
}

// cutOff returns a setup in which a client has reported that it cannot reach osd.2. long is the length of the outage,
// and ago the age of the report.
func cutOff(long wire.Millis, ago time.Duration) func(*cluster) {
	return func(c *cluster) {
		c.State.CutOff(c.Map, c.Now, 9, &wire.CutOff{OSD: 2, GID: softtest.GID(2), For: long})
		c.Pass(ago)
	}
}

// gatewayClock makes one gateway report the given skews, in milliseconds.
func gatewayClock(ago time.Duration, skews ...int64) func(*cluster) {
	return func(c *cluster) {
		for _, skew := range skews {
			c.State.NoteGatewayClock(c.Now, softstate.GatewayClock{By: 9, Name: "client.s3", Host: "gw", SkewMS: skew})
		}
		c.Pass(ago)
	}
}

// scrubbed returns a setup in which the last scrub and the last deep scrub of PG 1.1 ran so long ago.
func scrubbed(light, deep time.Duration) func(*cluster) {
	return func(c *cluster) {
		c.Pass(1000 * time.Hour)
		now := int64(c.Now.Wall)
		c.PGs[1].Scrubbed, c.PGs[1].DeepScrub = uint64(now-light.Milliseconds()), uint64(now-deep.Milliseconds())
	}
}

// backfills returns a setup in which pg 1.0 is being backfilled to osd.2, with pg 1.1 queued behind it. After d, pg 1.0
// has copied the given number of bytes.
func backfills(d time.Duration, copied uint64) func(*cluster) {
	return func(c *cluster) {
		c.PGs[0].State, c.PGs[1].State = "active+remapped+backfilling", "active+remapped+backfill_wait"
		c.PGs[0].Lacking = []osdmap.OSDID{2}
		c.Pass(0)
		c.Now.Mono += d
		c.PGs[0].Recovered += copied
		c.Pass(0)
	}
}

// sizes returns a setup in which the CRUSH weights were derived from 1 TiB disks, but the disks now have the given
// sizes in GiB.
func sizes(gib ...uint64) func(*cluster) {
	return func(c *cluster) {
		c.Fitted = make(map[osdmap.OSDID]crush.Weight)
		for id, n := range gib {
			c.Fitted[osdmap.OSDID(id)], c.Beacons[osdmap.OSDID(id)].Size = crush.One, n*softtest.GiB
		}
	}
}

// onLoopback restarts osd.2 on a loopback address.
func onLoopback(c *cluster) {
	o, _ := c.Map.OSD(2)
	// Restart twice, so that osd.2 ends up with its original gid, which the other helpers expect.
	for _, gid := range []uint64{1, o.GID} {
		c.Down(2)
		boot := &osdmap.Boot{GID: gid, Store: o.Store, Addrs: []osdmap.Addr{{Name: "public.data", Addr: "tcp://[::1]:6800"}}}
		c.Edit(func(ch *osdmap.Change) { ch.OSDs[2] = osdmap.OSDChange{Up: boot} })
	}
}

// pauseResize gives the pool pg_num and pgp_num targets, and sets the flag that blocks changes to them.
func pauseResize(c *cluster) {
	c.Edit(func(ch *osdmap.Change) { ch.Require = osdmap.FeatureSplit })
	c.EditPool(func(p *osdmap.Pool) { p.PGNumTarget, p.PGPNumTarget, p.Flags = 8, 8, osdmap.PoolNoPGChange })
}

// reportSilence lets some seconds pass, in each of which mon.b reports this age for mon.c's last reply.
func reportSilence(c *cluster, age wire.Millis, seconds int) {
	c.Follows["b"].Hears = []wire.HeardMon{{Name: "c", Age: age}}
	for range seconds {
		c.Pass(time.Second)
	}
}

// slowOSD makes the round trips of both primaries to osd.2 take 900 ms on average.
func slowOSD(grace time.Duration, lastMicros uint32) func(*cluster) {
	return func(c *cluster) {
		c.Settings.Grace = grace
		slow := []wire.Heard{{OSD: 2, RTT: 900_000, Last: lastMicros}}
		c.Beacons[0].Hears, c.Beacons[1].Hears = slow, slow
	}
}
