package durability

import (
	"testing"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/test/testenv"
)

func withMinSize(c *Cluster, n int) *Cluster {
	c.Pools[0].MinSize = n
	return c
}

func TestWritesDuringOutagesMatchClosedForms(t *testing.T) {
	t.Parallel()
	const rate, outages = 0.1, 0.5
	x := rate * oneDay
	for name, c := range map[string]struct {
		*Cluster
		want float64
	}{
		"the only replica fails":     {withMinSize(oneGroup(1, 1), 1), 2*outages*x + overlap(2, 1, rate)},
		"no writes below min_size":   {withMinSize(oneGroup(1, 1), 2), overlap(2, 1, rate)},
		"both other replicas fail":   {withMinSize(oneGroup(1, 2), 2), 3*outages*x*x + overlap(3, 2, rate)},
		"two of the other five fail": {withMinSize(oneGroup(4, 2), 5), 6*outages*10*x*x + overlap(6, 2, rate)},
	} {
		r := Risks{DiskLoss: rate, HostOutages: outages, Downtime: day, Repair: day, Writes: true}
		near(t, name, evaluate(t, c.Cluster, r, Options{}).Loss, c.want)
	}
}

// TestEndangeredPGsGoFirst uses PGs that share no two disks, on hosts whose only bottleneck is the failed disk's
// replacement. A PG that has lost one shard is then at a random place in the queue, and one that has lost two is first.
func TestEndangeredPGsGoFirst(t *testing.T) {
	t.Parallel()
	const side, rate = 31, 0.1 // a prime, so that two lines of the grid meet at most once
	c := uniform(1, 3, side, 1, 2)
	p := c.Pools[0]
	for a := range int32(side) {
		for b := range int32(side) {
			p.PGs = append(p.PGs, PG{[]int32{a, side + b, 2*side + (a+b)%side}, 3, terabyte / side})
		}
	}
	p.Remap = func([]int32) func(int) []int32 { return func(int) []int32 { return nil } }
	for i := range c.OSDs {
		c.OSDs[i].Disk.Read = 0
	}
	whole := terabyte / 100e6 / Year.Seconds()
	one := whole / side
	// The model does not know the grid, so it expects another PG of the disk to have the same two failures.
	first, second := (one+whole)/2, one+(whole-one)/side/2
	got := evaluate(t, c, Risks{DiskLoss: rate}, Options{})
	near(t, "loss", got.Loss, side*side*6*rate*rate*rate*first*second)
	near(t, "below min_size", got.SecondsBlocked, side*side*6*rate*rate*first*second*Year.Seconds())
}

// slow makes rebuilds long enough for plain Monte Carlo to see losses.
func slow(c *Cluster) *Cluster {
	for i := range c.OSDs {
		c.OSDs[i].Disk = hardware.Disk{Read: 20_000, Write: 20_000}
	}
	c.Pools[0].Local = true
	return c
}

func TestPlantingAgreesWithPlainMonteCarloInOrder(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "takes a second")
	const precision = 0.15
	for name, c := range map[string]*Cluster{
		"replicas":   scattered(uniform(1, 8, 2, 1, 2), 60),
		"erasure":    scattered(uniform(1, 8, 2, 4, 2), 30),
		"min_size k": withMinSize(scattered(uniform(1, 8, 2, 2, 2), 30), 2),
	} {
		r := Risks{DiskLoss: 1, HostLoss: 0.1, HostOutages: 1, Downtime: 3 * day, DownOut: time.Hour, Writes: true}
		planted := evaluate(t, slow(c), r, Options{Precision: precision, method: alwaysPlanted})
		plain := evaluate(t, c, r, Options{Precision: precision, method: alwaysPlain})
		agree(t, name+": loss", planted.Loss, plain.Loss)
		agree(t, name+": blocked", planted.SecondsBlocked, plain.SecondsBlocked)
		agree(t, name+": bytes", planted.BytesLost, plain.BytesLost)
	}
}

func TestUnlistedAgreesWithListedInOrder(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "takes a second")
	const pgs = 2000
	r := Risks{DiskLoss: 0.1, HostLoss: 0.05, HostOutages: 1, Downtime: time.Hour, Writes: true}
	unlisted := uniform(1, 30, 3, 1, 2)
	unlisted.Pools[0].Unlisted, unlisted.Pools[0].UnlistedBytes = pgs, terabyte/100
	o := Options{Precision: 0.1}
	a, b := evaluate(t, unlisted, r, o).Loss, evaluate(t, scattered(uniform(1, 30, 3, 1, 2), pgs), r, o).Loss
	if a.Value < b.Value/1.3 || a.Value > b.Value*1.3 { // the rebuilds are not quite the same
		t.Errorf("unlisted %.3g, listed %.3g", a, b)
	}
}

func TestLimitsSlowARebuildDown(t *testing.T) {
	t.Parallel()
	const oneDisk = terabyte / 100e6 // seconds
	for name, c := range map[string]struct {
		Recovery
		staysIn          bool
		repair, overflow float64
	}{
		"clients":                   {Recovery: Recovery{Yielded: 0.75}, repair: 4 * oneDisk},
		"bytes accrue all the time": {Recovery: Recovery{Yielded: 0.75, Bytes: 10e6}, repair: 10 * oneDisk},
		"objects":                   {Recovery: Recovery{Objects: 5}, repair: 5 * oneDisk},
		"not marked out":            {staysIn: true, repair: oneDisk + day.Seconds()},
		"too full":                  {Recovery: Recovery{FullRatio: 0.9}, repair: oneDisk, overflow: 0.1},
	} {
		cluster := uniform(1, 4, 1, 1, 2, []int32{0, 1, 2})
		cluster.Recovery, cluster.StaysIn = c.Recovery, func([]int32) bool { return c.staysIn }
		r := evaluate(t, cluster, Risks{Replace: day}, Options{})
		near(t, name, exactly(r.RepairSeconds), c.repair)
		near(t, name+": overflow", exactly(r.Overflow), c.overflow)
		if len(r.NeedsOperator) > 0 != c.staysIn {
			t.Errorf("%s: needs an operator for %v", name, r.NeedsOperator)
		}
	}
}
