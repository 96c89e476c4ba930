package durability

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/test/testenv"
)

const (
	day      = 24 * time.Hour
	oneDay   = 1.0 / 365
	terabyte = 1e12
)

// uniform returns a cluster of 1 TB disks with one pool, whose failure domain is the host.
func uniform(racks, hosts, osds, k, m int, pgs ...[]int32) *Cluster {
	p := &Pool{Size: k + m, K: k, MinSize: min(k+1, k+m)}
	c := &Cluster{Pools: []*Pool{p}, ObjectSize: 4e6}
	for id := range racks * hosts * osds {
		disk := hardware.Disk{Read: 100 * hardware.MB, Write: 100 * hardware.MB}
		c.OSDs = append(c.OSDs, OSD{Host: int32(id / osds), Rack: int32(id / osds / hosts), Capacity: terabyte, Disk: disk})
		p.Domain = append(p.Domain, int32(id/osds))
	}
	for _, pg := range pgs {
		p.PGs = append(p.PGs, PG{pg, len(pg), terabyte})
	}
	return c
}

// oneGroup returns a cluster with one full disk on each host, and one PG on all of them.
func oneGroup(k, m int) *Cluster {
	var all []int32
	for id := range int32(k + m) {
		all = append(all, id)
	}
	return uniform(1, k+m, 1, k, m, all)
}

// scattered adds PGs of 10 GB per shard on random hosts.
func scattered(c *Cluster, pgs int) *Cluster {
	b, p := newRebuilder(c, nil), c.Pools[0]
	for range pgs {
		p.PGs = append(p.PGs, PG{b.spread(0, nil, p.Size, nil), p.Size, terabyte / 100})
	}
	return c
}

// degraded makes the last shard of every nth PG wait for recovery.
func degraded(c *Cluster, nth int) *Cluster {
	for i := 0; i < len(c.Pools[0].PGs); i += nth {
		c.Pools[0].PGs[i].Intact--
	}
	return c
}

func evaluate(t *testing.T, c *Cluster, r Risks, o Options) Result {
	t.Helper()
	if o.Precision == 0 {
		o.Precision = 0.05
	}
	results, err := Evaluate(t.Context(), c, r, o)
	if err != nil {
		t.Fatal(err)
	}
	return results[0]
}

// near checks an estimate against a closed form, allowing for the sampling error and for the higher-order terms that
// the closed form leaves out.
func near(t *testing.T, what string, got Estimate, want float64) {
	t.Helper()
	if !(math.Abs(got.Value-want) <= 0.02*want+0.8*(got.High-got.Low)) || got.High-got.Low > 0.11*want {
		t.Errorf("%s: got %.4g (%.4g to %.4g), want %.4g", what, got.Value, got.Low, got.High, want)
	}
}

// overlap is n·λ·C(n−1, m)·(λT)^m, the rate at which m+1 of n units are down at once, for T of one day.
func overlap(n, m int, rate float64) float64 {
	return float64(n) * rate * binomial(n-1, m) * math.Pow(rate*oneDay, float64(m))
}

func TestLossMatchesClosedForms(t *testing.T) {
	t.Parallel()
	x := 0.1 * oneDay
	pairs := [][]int32{{0, 2, 4}, {1, 3, 5}} // two PGs on the same three hosts
	undersized := oneGroup(1, 1)
	undersized.Pools[0].Size = 3
	for name, c := range map[string]struct {
		*Cluster
		Risks
		want  float64
		cause Cause
	}{
		"4+2":                  {oneGroup(4, 2), Risks{DiskLoss: 0.1}, 4.5e-7, DiskLoss},
		"17+3":                 {oneGroup(17, 3), Risks{DiskLoss: 0.004}, overlap(20, 3, 0.004), DiskLoss},
		"20+10":                {oneGroup(20, 10), Risks{DiskLoss: 0.02}, overlap(30, 10, 0.02), DiskLoss},
		"one replica":          {oneGroup(1, 0), Risks{DiskLoss: 0.7}, 1 - math.Exp(-0.7), DiskLoss},
		"down-out":             {oneGroup(1, 2), Risks{DiskLoss: 0.1, DownOut: day}, 4 * overlap(3, 2, 0.1), DiskLoss},
		"outages lose nothing": {oneGroup(1, 2), Risks{DiskLoss: 0.1, HostOutages: 9, Downtime: day}, overlap(3, 2, 0.1), DiskLoss},
		"shared disks":         {uniform(1, 4, 1, 1, 1, []int32{0, 1}, []int32{1, 0}, []int32{1, 2}), Risks{DiskLoss: 0.1}, 2 * overlap(2, 1, 0.1), DiskLoss},
		"hosts":                {uniform(1, 3, 2, 1, 2, pairs...), Risks{HostLoss: 0.1}, overlap(3, 2, 0.1), HostLoss},
		"hosts and disks": {
			uniform(1, 3, 2, 1, 2, pairs...), Risks{DiskLoss: 0.1, HostLoss: 0.1}, 2*overlap(3, 2, 0.2) - overlap(3, 2, 0.1), HostLoss,
		},
		"a rack holds all":   {uniform(1, 3, 2, 1, 2, pairs...), Risks{DiskLoss: 0.1, RackLoss: 0.001}, 0.001, RackLoss},
		"a rack and a disk":  {uniform(2, 2, 1, 1, 2, []int32{0, 1, 2}), Risks{DiskLoss: 0.1, RackLoss: 0.01}, 2 * 0.01 * 0.11 * oneDay, RackLoss},
		"power":              {uniform(1, 10, 1, 1, 2, []int32{0, 1, 2}), Risks{PowerFailures: 0.5, PowerLoss: 0.4}, 1 - math.Exp(-0.5*4/120), PowerFailure},
		"power and a disk":   {oneGroup(1, 2), Risks{DiskLoss: 0.001, PowerFailures: 1, PowerLoss: 0.67}, 2 * 0.001 * oneDay, PowerFailure},
		"errors on read":     {oneGroup(4, 2), Risks{DiskLoss: 0.1, BitErrors: 1e-14}, overlap(6, 1, 0.1)*(1-math.Exp(-0.32)) + 4.5e-7*math.Exp(-0.32), SectorError},
		"latent errors":      {oneGroup(1, 1), Risks{DiskLoss: 0.1, SectorErrors: 0.5, Scrub: 14 * day}, 0.2*0.5*7*oneDay + overlap(2, 1, 0.1), SectorError},
		"errors, no replica": {oneGroup(1, 0), Risks{DiskLoss: 0.1, SectorErrors: 0.2, Scrub: day}, 1 - math.Exp(-0.3), SectorError},
		"degraded":           {degraded(oneGroup(1, 2), 1), Risks{DiskLoss: 0.1}, x*x + overlap(3, 2, 0.1), Degraded},
		"degraded, errors":   {degraded(oneGroup(1, 1), 1), Risks{BitErrors: 1e-15}, 1 - math.Exp(-0.008), Degraded},
		"undersized":         {undersized, Risks{DiskLoss: 0.1}, overlap(2, 1, 0.1), DiskLoss},
	} {
		c.Repair = day
		got := evaluate(t, c.Cluster, c.Risks, Options{})
		near(t, name, got.Loss, c.want)
		if got.Causes[c.cause] <= 0.5 {
			t.Errorf("%s: the causes are %v, want mostly %v", name, got.Causes, c.cause)
		}
	}
}

func TestBytesAndBlockedTimeMatchClosedForms(t *testing.T) {
	t.Parallel()
	x := 0.1 * oneDay
	r := evaluate(t, oneGroup(4, 2), Risks{DiskLoss: 0.1, Repair: day}, Options{})
	near(t, "bytes", r.BytesLost, 4.5e-7*4*terabyte)
	near(t, "two of six disks", r.SecondsBlocked, 15*x*x*Year.Seconds())

	// A likely loss of a few objects must not hide the unlikely loss of everything.
	r = evaluate(t, oneGroup(1, 1), Risks{DiskLoss: 1, BitErrors: 1e-13, RackLoss: 1e-2, Repair: time.Minute}, Options{})
	near(t, "bytes, with bad sectors", r.BytesLost, 1e-2*terabyte+2*0.8*4e6)

	away := 4.0 / 365 / 24
	r = evaluate(t, uniform(1, 3, 2, 1, 2, []int32{0, 2, 4}, []int32{1, 3, 5}), Risks{HostOutages: 4, Downtime: time.Hour, Repair: day}, Options{})
	near(t, "two of three hosts", r.SecondsBlocked, 3*away*away*Year.Seconds())
	if r.Loss != (Estimate{}) {
		t.Errorf("temporary outages lose data: %v", r.Loss)
	}

	r = evaluate(t, degraded(oneGroup(1, 1), 1), Risks{Repair: day}, Options{})
	near(t, "below min_size now", r.SecondsBlocked, day.Seconds())
}

func TestOutageMatchesClosedForms(t *testing.T) {
	t.Parallel()
	r := evaluate(t, uniform(1, 20, 1, 4, 2, []int32{0, 1, 2, 3, 4, 5}), Risks{Repair: day}, Options{Outages: []float64{0.1, 0.15, 0.25, 1}})
	if r.Outages[0] != (Estimate{}) {
		t.Errorf("two hosts lose 4+2: %v", r.Outages[0])
	}
	near(t, "3 of 20", r.Outages[1], binomial(6, 3)/binomial(20, 3))
	near(t, "5 of 20", r.Outages[2], (binomial(6, 3)*binomial(14, 2)+binomial(6, 4)*14+6)/binomial(20, 5))
	near(t, "all", r.Outages[3], 1)

	twoOnOneHost := uniform(1, 10, 2, 1, 2, []int32{0, 1, 2})
	near(t, "two shards on a host", evaluate(t, twoOnOneHost, Risks{}, Options{Outages: []float64{0.2}}).Outages[0], 1/binomial(10, 2))
	lacking := degraded(uniform(1, 10, 1, 1, 2, []int32{0, 1, 2}), 1)
	near(t, "degraded", evaluate(t, lacking, Risks{Repair: day}, Options{Outages: []float64{0.2}}).Outages[0], 1/binomial(10, 2))
}

// bruteForce returns the share of years in which more than m of n disks are down at once. It shares no code with the
// package.
func bruteForce(n, m int, rate, repair float64, years int) float64 {
	r, lost := rand.New(rand.NewPCG(1, 2)), 0
	next, back := make([]float64, n), make([]float64, n)
	for range years {
		for i := range next {
			next[i], back[i] = r.ExpFloat64()/rate, 0
		}
		for now := slices.Min(next); now < 1; now = slices.Min(next) {
			i, down := slices.Index(next, now), 0
			back[i] = now + repair
			next[i] = back[i] + r.ExpFloat64()/rate
			for _, until := range back {
				if until > now {
					down++
				}
			}
			if down > m {
				lost++
				break
			}
		}
	}
	return float64(lost) / float64(years)
}

func TestIntervalsCoverTheTruth(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "takes seconds")
	truth, covered := bruteForce(6, 2, 1.5, 20*oneDay, 500_000), 0 // about 30 %, to within 0.4 % of that
	c := oneGroup(4, 2)
	c.Pools[0].PGs[0].Bytes = 0 // saves the samples for the bytes lost
	for seed := range uint64(400) {
		got := evaluate(t, c, Risks{DiskLoss: 1.5, Repair: 20 * day}, Options{Seed: seed, method: alwaysPlanted}).Loss
		if got.Low <= truth && truth <= got.High {
			covered++
		}
	}
	if t.Logf("%d intervals cover %.4f", covered, truth); covered < 368 || covered > 392 {
		t.Errorf("%d of 400 intervals cover %.4f, want about 95 %%", covered, truth)
	}
}

// agree checks that two estimates differ by less than 3.3 standard deviations.
func agree(t *testing.T, what string, a, b Estimate) {
	t.Helper()
	if a.Value == 0 || math.Abs(a.Value-b.Value) > 0.84*math.Hypot(a.High-a.Low, b.High-b.Low) {
		t.Errorf("%s: %.4g and %.4g disagree", what, a, b)
	}
}

func TestPlantingAgreesWithPlainMonteCarlo(t *testing.T) {
	t.Parallel()
	precision := 0.05
	if testenv.Short(t) {
		precision = 0.25
	}
	sharedHosts := uniform(2, 3, 3, 2, 2)
	for id := range sharedHosts.OSDs {
		sharedHosts.Pools[0].Domain[id] = int32(id)
	}
	everything := Risks{
		DiskLoss: 0.3, HostLoss: 0.1, RackLoss: 0.05, HostOutages: 2, RackOutages: 1, Downtime: 4 * day,
		PowerFailures: 0.5, PowerLoss: 0.2, DownOut: 10 * day, Replace: 30 * day,
	}
	for name, c := range map[string]struct {
		*Cluster
		sectorErrors float64
	}{
		"replicas":     {scattered(uniform(4, 3, 2, 1, 2), 12), 0},
		"erasure":      {scattered(uniform(3, 3, 2, 3, 2), 12), 100},
		"degraded":     {degraded(scattered(uniform(4, 3, 2, 1, 2), 12), 2), 100},
		"shared hosts": {scattered(sharedHosts, 6), 0},
	} {
		everything.SectorErrors, everything.Scrub = c.sectorErrors, 30*day
		o := Options{Precision: precision, Outages: []float64{0.4}, method: alwaysPlanted}
		planted := evaluate(t, c.Cluster, everything, o)
		o.method = alwaysPlain
		plain := evaluate(t, c.Cluster, everything, o)
		agree(t, name+": loss", planted.Loss, plain.Loss)
		agree(t, name+": outage", planted.Outages[0], plain.Outages[0])
		agree(t, name+": blocked", planted.SecondsBlocked, plain.SecondsBlocked)
		agree(t, name+": bytes", planted.BytesLost, plain.BytesLost)
	}
}

func TestUnlistedAgreesWithListed(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "takes a second")
	const pgs = 2000
	for name, r := range map[string]Risks{
		"disks":   {DiskLoss: 0.1},
		"hosts":   {DiskLoss: 0.1, HostLoss: 0.05, PowerFailures: 0.001, PowerLoss: 0.1},
		"racks":   {RackLoss: 0.01},
		"sectors": {DiskLoss: 0.1, BitErrors: 1e-13},
	} {
		r.Repair = day
		o := Options{Outages: []float64{0.1}, Precision: 0.1}
		unlisted := uniform(5, 6, 3, 1, 2)
		unlisted.Pools[0].Unlisted, unlisted.Pools[0].UnlistedBytes = pgs, terabyte/100
		a, b := evaluate(t, unlisted, r, o), evaluate(t, scattered(uniform(5, 6, 3, 1, 2), pgs), r, o)
		agree(t, name+": loss", a.Loss, b.Loss)
		agree(t, name+": outage", a.Outages[0], b.Outages[0])
		if math.Abs(float64(a.Copysets-b.Copysets)) > 40 || math.Abs(a.Bytes/b.Bytes-1) > 1e-9 {
			t.Errorf("%s: %d and %d copysets, %g and %g bytes", name, a.Copysets, b.Copysets, a.Bytes, b.Bytes)
		}
	}
}

func TestRebuildTimeFollowsTheBottleneck(t *testing.T) {
	t.Parallel()
	const oneDisk = terabyte / 100e6 // seconds
	slowNIC, throttled := uniform(1, 7, 1, 4, 2, []int32{0, 1, 2, 3, 4, 5}), uniform(1, 4, 1, 1, 2, []int32{0, 1, 2})
	slowNIC.NIC, throttled.Throttle = 100*hardware.MB, 10*hardware.MB
	for name, c := range map[string]struct {
		*Cluster
		rebuild, repair float64
	}{
		"one source and one target":     {uniform(1, 4, 1, 1, 2, []int32{0, 1, 2}), oneDisk, oneDisk + 60},
		"the primary gathers 3 shards":  {slowNIC, 3 * oneDisk, 3*oneDisk + 60},
		"throttle":                      {throttled, 10 * oneDisk, 10*oneDisk + 60},
		"no spare host, so a new drive": {oneGroup(1, 2), oneDisk, oneDisk + day.Seconds()},
	} {
		r := evaluate(t, c.Cluster, Risks{DownOut: time.Minute, Replace: day}, Options{})
		if math.Abs(r.RebuildSeconds-c.rebuild) > 1 || math.Abs(r.RepairSeconds-c.repair) > 1 {
			t.Errorf("%s: rebuild in %.0f s and repair in %.0f s, want %.0f and %.0f", name, r.RebuildSeconds, r.RepairSeconds, c.rebuild, c.repair)
		}
	}
}

func TestSeedDecidesTheResult(t *testing.T) {
	t.Parallel()
	c := scattered(uniform(2, 4, 2, 2, 2), 50)
	run := func(seed uint64) Result {
		return evaluate(t, c, Risks{DiskLoss: 0.5, HostLoss: 0.1}, Options{Seed: seed})
	}
	if first := run(1); !reflect.DeepEqual(first, run(1)) || reflect.DeepEqual(first, run(2)) {
		t.Error("the result does not depend on exactly the seed")
	}
}

func TestEvaluationStopsWhenCanceled(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	_, err := Evaluate(ctx, oneGroup(4, 2), Risks{DiskLoss: 1}, Options{Precision: 1e-4, Wanted: func(int) bool { cancel(); return true }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
