package osd

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// "osd stats" counts the data that clients read and write, and the latencies of their operations.
func TestServed(t *testing.T) {
	t.Parallel()
	m := newMini(t, 3)
	m.begin()
	m.write(1)
	m.write(2)
	m.check(2)
	var read, written, ops, sum uint64
	for _, o := range m.osds {
		n := o.core.numbers()
		read, written, sum = read+n.Served.Read, written+n.Served.Written, sum+n.Served.SumUS
		var counted uint64
		for _, c := range n.Served.Ops {
			counted += c
		}
		if counted != n.Done || len(n.Served.Ops) != len(n.Served.UpTo)+1 {
			t.Errorf("%v: %d operations ended, the histogram %v has %d", o.id, n.Done, n.Served.Ops, counted)
		}
		ops += counted
	}
	var size uint64
	for i := range miniObjects {
		size += uint64(len(text(i, 2)))
	}
	if read != size || written != 2*size || ops != 3*miniObjects || sum == 0 {
		t.Errorf("%d bytes read, %d written, %d operations in %d µs; want %d, %d, %d", read, written, ops, sum, size, 2*size, 3*miniObjects)
	}
}

func TestDurations(t *testing.T) {
	var s served
	for _, took := range []time.Duration{0, 100 * time.Microsecond, 101 * time.Microsecond, 10 * time.Second, 11 * time.Second} {
		s.ended(took)
	}
	last := len(durationBounds)
	if s.durations[0] != 2 || s.durations[1] != 1 || s.durations[last-1] != 1 || s.durations[last] != 1 || s.sum != 21*time.Second+201*time.Microsecond {
		t.Errorf("%v, sum %v", s.durations, s.sum)
	}
}

// BenchmarkServed measures the overhead that collecting statistics adds to each client operation.
func BenchmarkServed(b *testing.B) {
	var s served
	one, answer := op{client: true, bytes: 4096}, core.Reply{}
	b.ReportAllocs()
	for b.Loop() {
		s.ended(3 * time.Millisecond)
		s.answered(one, answer)
	}
}

// "osd stats" keeps counting what an OSD has recovered after the OSD has handed over its PGs and removed them.
func TestRecoveredOutlivesPGs(t *testing.T) {
	t.Parallel()
	m := newMini(t, 4)
	m.begin()
	m.write(1)
	m.kill(m.osds[0])
	m.write(2)
	m.start(m.osds[0])
	m.run("clean again", time.Minute, m.clean)
	o := slices.MaxFunc(m.osds, func(a, b *miniOSD) int { return cmp.Compare(a.core.pgs.recovered(), b.core.pgs.recovered()) })
	before := o.core.numbers().Recovered
	m.atlas.change(func(c *osdmap.Change) { c.OSDs[o.id] = osdmap.OSDChange{Weight: new(crush.Weight)} })
	m.hint()
	m.run("drained", time.Minute, func() bool { return len(o.core.pgs.order) == 0 })
	if after := o.core.numbers().Recovered; before == 0 || after < before {
		t.Errorf("%v had recovered %d bytes, and reports %d without its PGs", o.id, before, after)
	}
}
