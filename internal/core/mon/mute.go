package mon

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/health"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Health mutes are replicated as settings for the pseudo-daemon muteTarget.

const muteTarget = "health"

// mutes returns the muted checks, sorted by code. The end of a timed mute is stored in the state's time, so that the
// mute keeps its length if the date goes back, and is returned as a date.
func (s *State) mutes() []health.Mute {
	var all []health.Mute
	for _, e := range s.config {
		if e.Who != muteTarget {
			continue
		}
		m := health.Mute{Code: e.Name}
		if json.Unmarshal([]byte(e.Value), &m) != nil {
			continue
		}
		if m.Until > 0 {
			m.Until = max(m.Until-s.leads().at(s.time), 1)
		}
		all = append(all, m)
	}
	return all
}

// isTimedMute reports whether a setting stores a mute that has an end.
func isTimedMute(e configEdit) bool {
	var m health.Mute
	return e.Who == muteTarget && json.Unmarshal([]byte(e.Value), &m) == nil && m.Until > 0
}

// muteEdit returns the setting that stores a mute.
func muteEdit(m *health.Mute) configEdit {
	return configEdit{Who: muteTarget, Name: m.Code, Value: string(jsonOf(m))}
}

func healthMute(v *view, d *draft, a args) (outcome, error) {
	m := health.Mute{Sticky: a.isTrue("sticky"), Severity: status.Err}
	var err error
	if m.Code, err = a.healthCode(); err != nil {
		return outcome{}, err
	}
	text := m.Code + " is muted"
	if given := a.text("duration"); given != "" {
		long, err := parseDuration(given)
		if err == nil && long < time.Second {
			err = fmt.Errorf("%q: expected at least 1s", given)
		}
		if err != nil {
			return outcome{}, fmt.Errorf("duration %w", err)
		}
		m.Until = d.time + osdmap.UnixMilli(long/time.Millisecond)
		text += " for " + given
	}
	if !m.Sticky {
		faults := v.health().Checks
		i := slices.IndexFunc(faults, func(c status.Check) bool { return c.Code == m.Code })
		if i < 0 {
			return outcome{}, notFound("%s is not currently raised (see zeph health); to mute it in advance, add --sticky", m.Code)
		}
		m.Count, m.Severity = faults[i].Count, faults[i].Severity
		if m.Until > 0 {
			text += ", or"
		}
		text += " until it gets worse or clears"
	}
	d.config = append(d.config[:len(d.config):len(d.config)], muteEdit(&m))
	return outcome{text: text}, nil
}

func healthUnmute(_ *view, d *draft, a args) (outcome, error) {
	code, err := a.healthCode()
	if err != nil {
		return outcome{}, err
	}
	if !slices.ContainsFunc(d.st.mutes(), func(m health.Mute) bool { return m.Code == code }) {
		return outcome{text: code + " is not muted", unchanged: true}, nil
	}
	d.config = append(d.config[:len(d.config):len(d.config)], configEdit{Who: muteTarget, Name: code, Remove: true})
	return outcome{text: code + " is no longer muted"}, nil
}

// healthCode returns the "code" argument in upper case.
func (a args) healthCode() (string, error) {
	code, err := a.required("code")
	if err != nil {
		return "", err
	}
	code = strings.ToUpper(code)
	if !slices.Contains(status.Codes, code) {
		return "", notFound("health check %q does not exist; expected one of %s", code, strings.Join(status.Codes, ", "))
	}
	return code, nil
}

// endMute is an intent (a queued state change) that removes a health mute, unless the mute has changed since the intent
// was queued.
type endMute struct {
	old configEdit
	why string
}

func (e *endMute) absorb(_ *leader, other intent) bool {
	o, ok := other.(*endMute)
	return ok && o.old == e.old
}

func (*endMute) cancel(*leader, *wire.Error) {}

func (e *endMute) plan(l *leader, d *draft) verdict {
	if !slices.Contains(d.st.config, e.old) || slices.ContainsFunc(d.config, func(c configEdit) bool { return c.Who == muteTarget && c.Name == e.old.Name }) {
		return done
	}
	d.config = append(d.config[:len(d.config):len(d.config)], configEdit{Who: muteTarget, Name: e.old.Name, Remove: true})
	d.lines = append(d.lines[:len(d.lines):len(d.lines)], wire.LogLine{Level: "info", Who: l.c.entity.String(), Channel: "cluster",
		Text: fmt.Sprintf("%s is no longer muted: %s", e.old.Name, e.why)})
	return planned
}
