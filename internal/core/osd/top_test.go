package osd

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An OSD sends a report only for seconds in which it served clients, and only after the leader has announced an
// endpoint for reports.
func TestTopReports(t *testing.T) {
	e := newEnv(Config{})
	mon, _ := wire.ParseEntity("mon.b")
	r := &topReports{env: e, mons: &monitors{all: []core.Dest{{}, {Peer: core.Peer{Entity: mon}}}}}
	second := func(ops ...op) []core.Effect {
		e.out = nil
		for i := range ops {
			r.record(&ops[i], 0)
		}
		e.now.Mono += time.Second
		r.send()
		return e.out
	}
	write := op{client: true, typ: wire.TypeWrite, bytes: 5, since: time.Second}
	if out := second(write); out != nil || r.state().Enabled {
		t.Errorf("before a leader named an endpoint: %v", out)
	}
	r.learn(wire.ReportTo{Mon: "mon.b", Addr: "inproc://b", Clock: 7000})
	out := second(write, op{typ: wire.TypeSubWrite})
	if len(out) != 1 || !r.state().Active {
		t.Fatalf("after a write: %v", out)
	}
	report := out[0].(core.Report)
	top := report.Body.(*wire.Top)
	if report.To.Entity != mon || top.Clock != 8000 || top.Interval != 1000 || top.Total != (wire.Load{Writes: 1, WriteBytes: 5}) {
		t.Errorf("report to %v: %+v", report.To.Entity, top)
	}
	if out := second(); out != nil || r.state().Active {
		t.Errorf("while idle: %v", out)
	}
	r.learn(wire.ReportTo{})
	if out := second(write); out != nil {
		t.Errorf("after an older monitor became the leader: %v", out)
	}
}

// An OSD that serves only replicas has no client operations, but it reports its disk. Its probes alone do not count.
func TestDiskLoadIsReported(t *testing.T) {
	e := newEnv(Config{})
	mon, _ := wire.ParseEntity("mon.a")
	r := &topReports{env: e, mons: &monitors{all: []core.Dest{{Peer: core.Peer{Entity: mon}}}}}
	r.learn(wire.ReportTo{Mon: "mon.a", Addr: "inproc://a"})
	step := func(ms time.Duration, event core.Event, effects ...core.Effect) {
		r.disk.observe(ms*time.Millisecond, event, effects)
	}
	expect := func(second time.Duration, want ...uint64) {
		t.Helper()
		e.out, e.now.Mono = nil, second*time.Second
		r.send()
		var got []uint64
		for _, effect := range e.out {
			top := effect.(core.Report).Body.(*wire.Top)
			got = append(got, top.DiskBusy/1000, top.DiskWait/1000)
		}
		if !slices.Equal(got, want) {
			t.Errorf("second %d: busy and waiting for %v ms, want %v", second, got, want)
		}
	}
	ofPG := core.Token{PG: osdmap.PGID{Pool: 1}}
	step(100, core.Fired{}, core.Submit{Token: ofPG}, core.Read{Token: ofPG})
	step(200, core.ReadDone{})
	step(400, core.Durable{})
	expect(1, 300, 400)
	step(1100, core.Fired{}, core.Submit{})
	step(1110, core.Durable{})
	expect(2)
	step(2100, core.Fired{}, core.Submit{}) // the disk hangs
	expect(3, 900, 900)
	expect(4, 1000, 1000)
}
