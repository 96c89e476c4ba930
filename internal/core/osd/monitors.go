package osd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/pkg/wire"
)

// monitors holds the list of monitors and selects which one receives the next request. Any monitor accepts requests,
// but the leader is preferred because the others forward to it.
type monitors struct {
	*env
	all []core.Dest
	at  int // index of the selected monitor

	version uint64 // version of the monmap that the list was taken from; 0 if unknown

	tooOld []wire.Entity // the monitors that have turned out to be too old, since the last reply from any monitor
}

// update replaces the monitor list if the given monmap is newer.
func (m *monitors) update(monmap *wire.Monmap) {
	dests := core.MonDests(monmap)
	if monmap.Version <= m.version || len(dests) == 0 {
		return
	}
	prefer := m.selected().Entity.String()
	m.all, m.at, m.version = dests, 0, monmap.Version
	m.prefer(prefer)
	m.log(core.Info, "monitors", "version", monmap.Version, "mons", len(dests))
	m.emit(core.NewMonmap{Monmap: *monmap})
}

// selected returns the selected monitor.
func (m *monitors) selected() core.Dest { return m.all[m.at] }

// prefer selects the monitor with the given name, if there is one. Until the first monmap arrives, a name may have
// several addresses, and the selected one is then kept, because failures have moved the selection past the stale ones.
func (m *monitors) prefer(name string) {
	if m.selected().Entity.String() == name {
		return
	}
	for i, d := range m.all {
		if d.Entity.String() == name {
			m.at = i
		}
	}
}

// failed switches to the next monitor after a failed request, unless a different monitor is already selected.
func (m *monitors) failed(who core.Dest) {
	if m.selected().Entity == who.Entity {
		m.at = (m.at + 1) % len(m.all)
	}
}

// ask sends a request to the selected monitor. If the request goes unanswered or fails with a retryable error, the next
// request goes to another monitor.
func (m *monitors) ask(typ wire.Type, body any, timeout time.Duration, then func(core.Answered)) {
	m.send(core.Send{Type: typ, Body: body}, timeout, then)
}

// askFully is like ask, but pads the request to a full-size packet. If this OSD's link drops full-size packets, the
// padding ensures that its beacons and failure reports are dropped too, so the OSD cannot get healthy peers marked down
// for a fault in its own link.
func (m *monitors) askFully(typ wire.Type, body any, timeout time.Duration, then func(core.Answered)) {
	m.send(core.Send{Type: typ, Body: body, Full: true}, timeout, then)
}

func (m *monitors) send(ask core.Send, timeout time.Duration, then func(core.Answered)) {
	to := m.selected()
	ask.To, ask.Class, ask.Reserved = to, wire.Control, true
	m.call(ask, timeout, func(a core.Answered) {
		if a.Err != nil && !refusal(a.Err) {
			m.failed(to)
		}
		m.checkRelease(to.Entity, a.Err)
		then(a)
	})
}

// checkRelease stops the OSD once every monitor has turned out to be too old (protocol 20.6). err is the result of a
// request.
func (m *monitors) checkRelease(mon wire.Entity, err error) {
	if err == nil {
		m.tooOld = nil
	}
	if !errors.Is(err, compat.ErrTooOld) || slices.Contains(m.tooOld, mon) {
		return
	}
	m.tooOld = append(m.tooOld, mon)
	if !slices.ContainsFunc(m.all, func(d core.Dest) bool { return !slices.Contains(m.tooOld, d.Entity) }) {
		m.exit(fmt.Errorf("%v cannot join its cluster: %w", m.cfg.ID, err))
	}
}

// refusal reports whether a request was rejected permanently, so that retrying is pointless.
func refusal(err error) bool {
	var e *wire.Error
	return errors.As(err, &e) && e.Code.Outcome() == wire.Definite
}
