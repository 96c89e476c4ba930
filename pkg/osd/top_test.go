package osd

import (
	"testing"
	"time"

	"zeph/pkg/core"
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
