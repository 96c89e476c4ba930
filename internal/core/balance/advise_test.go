package balance

import (
	"fmt"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

// evenly returns a cluster in which all PGs of a pool have the same size.
func evenly(hosts []host, pools ...poolSpec) Input {
	in := layout{hosts, pools}.build(1)
	in.Bytes = func(pg osdmap.PGID) uint64 { return pools[pg.Pool-1].bytes / uint64(pools[pg.Pool-1].pgs) }
	return in
}

func TestAdvise(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		in   Input
		opt  AdviceOptions
		want []string
	}{
		"by share of the data": {evenly(small.hosts, poolSpec{"hosts", 3, 32, 47 * gib}, poolSpec{"hosts", 3, 32, 3 * gib}), AdviceOptions{}, []string{
			"32 → 128 true: has 94 % of the data on 6 OSDs; a PG has 1.5 GiB",
			"32 → 32 false: has 6 % of the data on 6 OSDs; a PG has 96 MiB",
		}},
		"little or no data": {evenly(small.hosts, poolSpec{"hosts", 3, 32, 5 * gib}, poolSpec{"hosts", 3, 256, 0}), AdviceOptions{}, []string{
			"32 → 64 false: has 100 % of the data on 6 OSDs; a PG has 160 MiB, and should have at least 64 MiB",
			"256 → 32 false: has no data",
		}},
		"classes do not compete": {evenly(classes.hosts, poolSpec{"hdd", 3, 32, 50 * tib}, poolSpec{"ssd", 2, 32, tib}, poolSpec{"hosts", 3, 1, gib / 64}), AdviceOptions{MinPGNum: 1}, []string{
			"32 → 1024 true: has 100 % of the data on 27 OSDs; a PG has 1.6 TiB",
			"32 → 1024 true: has 100 % of the data on 18 OSDs; a PG has 32 GiB",
			"1 → 1 false: has 0 % of the data on 45 OSDs; a PG has 16 MiB",
		}},
		"OSDs that are out": {evenly(repeat(6, host{1}), poolSpec{"ec", 3, 32, tib}).imagine("osd out 0 1 2"), AdviceOptions{PGsPerOSD: 60}, []string{
			"32 → 64 false: has 100 % of the data on 3 OSDs; a PG has 32 GiB",
		}},
	} {
		var got []string
		for _, a := range Advise(c.in, c.opt) {
			got = append(got, fmt.Sprintf("%d → %d %v: %s", a.PGNum, a.Ideal, a.Urgent, a.Reason))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

// Following the advice to raise pg_num gives three quarters of the pool's data a new placement seed. Each host has two
// OSDs, so half of the affected replicas move to their host's other OSD. In total, 3/8 of the data moves.
func TestCostOfAdvice(t *testing.T) {
	t.Parallel()
	in := evenly(small.hosts, poolSpec{"hosts", 3, 32, 47 * gib}, poolSpec{"hosts", 3, 32, 3 * gib})
	all := Advise(in, AdviceOptions{})
	const want = 3 * 47 * gib * 3 / 8
	if grows, stays := must(all[0].Cost(in)), must(all[1].Cost(in)); grows < want/5*4 || grows > want/5*6 || stays != 0 {
		t.Errorf("costs %d and %d, want about %d and 0", grows, stays, want)
	}
}
