package osd

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/top"
	"zeph/pkg/wire"
)

// topReports pushes a summary of each second's client operations and disk load to the leader monitor, for "zeph top".
// It does nothing until a beacon reply names the leader's reports endpoint.
type topReports struct {
	*env
	mons *monitors

	to       wire.ReportTo
	learned  time.Duration // when the OSD received the leader's reports endpoint
	recorder *top.Recorder // nil while there is no endpoint
	disk     diskLoad

	began, next time.Duration // start and planned end of the current interval
	active      bool          // the previous interval was reported
}

// learn records where to send top reports, as announced in a beacon reply. to is zero if the monitor leader accepts no
// reports.
func (t *topReports) learn(to wire.ReportTo) {
	t.to, t.learned = to, t.now.Mono
	if to.Addr == "" {
		t.recorder, t.active = nil, false
	} else if t.recorder == nil {
		t.recorder, t.began, t.next = new(top.Recorder), t.now.Mono, t.nextDue(top.Interval)
		t.disk.take(t.now.Mono)
	}
}

// state returns the reporting status that the OSD includes in its beacons.
func (t *topReports) state() wire.Reporting {
	return wire.Reporting{Enabled: t.recorder != nil, Active: t.active}
}

// record adds a completed client operation to the current interval's statistics. read is the number of data bytes in
// its reply.
func (t *topReports) record(op *op, read uint64) {
	if t.recorder == nil || !op.client {
		return
	}
	load := wire.Load{Reads: 1, ReadBytes: read, Latency: uint64((t.now.Mono - op.since).Microseconds())}
	if op.typ == wire.TypeWrite {
		load.Reads, load.Writes, load.WriteBytes = 0, 1, op.bytes
	}
	t.recorder.Record(wire.PG(op.pg), &op.from.Entity, op.on, &load)
}

// due returns when the current interval ends.
func (t *topReports) due() time.Duration {
	if t.recorder == nil {
		return never
	}
	return t.next
}

// send ends the interval if it is due, and reports it unless the OSD was idle.
func (t *topReports) send() {
	if t.now.Mono < t.due() {
		return
	}
	summary, length := t.recorder.Take(), t.now.Mono-t.began
	disk := t.disk.take(t.now.Mono)
	if isStalled := 2*disk.busy > length; summary == nil && (disk.usedByPG || isStalled) {
		summary = new(wire.Top)
	}
	t.began, t.next, t.active = t.now.Mono, t.nextDue(top.Interval), summary != nil
	if summary == nil {
		return
	}
	summary.Clock = t.to.Clock + uint64((t.now.Mono - t.learned).Milliseconds())
	summary.Interval = wire.Millis(max(length.Milliseconds(), 1))
	summary.DiskBusy, summary.DiskWait = uint64(disk.busy.Microseconds()), uint64(disk.wait.Microseconds())
	for _, mon := range t.mons.all {
		if mon.Entity.String() == t.to.Mon {
			t.emit(core.Report{To: mon, Addr: t.to.Addr, Type: wire.TypeTop, Epoch: t.epoch(), Body: summary})
		}
	}
}
