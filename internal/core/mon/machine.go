package mon

import (
	"fmt"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// Machine returns the state machine that the monitors replicate. Its states are *State, and its results are Result.
func Machine() core.Machine { return machine{} }

type machine struct{}

// Result is the outcome of applying a replicated log entry.
type Result struct {
	Stale   bool // the entry was based on an older state and changed nothing
	Err     error
	Version uint64 // state version after the entry
	Epoch   osdmap.Epoch
}

// New returns the initial state, before any log entry has been applied.
func (machine) New() core.State {
	return &State{changes: listFrom[[]byte](0), lines: listFrom[wireLine](1), answers: listFrom[answer](0)}
}

// Apply applies an entry atomically. It never reads a clock, because the entry carries the time.
func (machine) Apply(s core.State, _ uint64, command []byte) (core.State, any) {
	old := s.(*State)
	next, err := old.apply(command)
	if err != nil {
		return old, Result{Stale: err == errStale, Err: err, Version: old.version, Epoch: old.Epoch()}
	}
	return next, Result{Version: next.version, Epoch: next.Epoch()}
}

var errStale = fmt.Errorf("the state has changed")

// apply returns the state that results from applying an encoded log entry to s.
func (s *State) apply(command []byte) (*State, error) {
	var e entry
	if err := decMode.Unmarshal(command, &e); err != nil {
		return nil, fmt.Errorf("entry: %w", err)
	}
	if e.Base != s.version {
		return nil, errStale
	}
	for _, a := range e.Answers {
		if _, done := s.answered(a.Asker); done {
			return nil, errStale // already executed (protocol 14.2)
		}
	}
	next := *s
	next.version++
	next.time = max(s.time, e.Time)
	if err := next.applyMap(&e); err != nil {
		return nil, err
	}
	if len(e.Config) > 0 {
		next.config = s.editConfig(e.Config)
		next.configVersion++
	}
	if len(e.Mons) > 0 {
		next.mons = s.editMons(e.Mons)
		next.monsVersion++
	}
	if e.Auth != nil {
		next.auth = s.auth.edited(e.Auth, next.version, next.time)
	}
	for _, l := range e.Lines {
		l.Seq, l.Time = next.lines.end(), next.time
		next.lines = next.lines.appended(l)
	}
	for _, r := range e.Records {
		if err := next.addRecord(r); err != nil {
			return nil, err
		}
	}
	next.trimLines()
	for _, a := range e.Answers {
		next.answers = next.answers.appended(a)
	}
	next.answers = next.answers.last(keptAnswers)
	return &next, nil
}

// applyMap creates the first map or applies a change to the newest one, and then trims old maps as the entry specifies.
func (s *State) applyMap(e *entry) error {
	if e.Create != nil && s.m != nil {
		return fmt.Errorf("cluster %v already exists", s.m.FSID())
	}
	if len(e.Change) > 0 {
		if err := s.applyChange(e); err != nil {
			return err
		}
	}
	if s.m == nil || e.Trim <= s.base.Epoch() || e.Trim > s.m.Epoch() {
		return nil
	}
	s.trimmed = s.timesBefore(e.Trim)
	s.digests = s.digests.from(s.trimmed.start)
	for s.base.Epoch() < e.Trim {
		s.base = s.next(s.base)
	}
	s.changes = s.changes.from(uint64(e.Trim) + 1)
	return nil
}

func (s *State) applyChange(e *entry) error {
	c, err := osdmap.DecodeChange(e.Change)
	if err != nil {
		return err
	}
	m := s.m
	if e.Create != nil {
		m = osdmap.New(e.Create.FSID, c.Modified)
	}
	if m == nil {
		return fmt.Errorf("there is no map yet")
	}
	if m, err = m.Apply(c); err != nil {
		return err
	}
	s.m = m
	if e.Create != nil {
		s.base, s.changes = m, listFrom[[]byte](uint64(m.Epoch())+1)
		s.digests = s.computeDigests(nil)
		return nil
	}
	s.changes = s.changes.appended(e.Change)
	s.digests = s.digests.appended(s.digester.Digest(m))
	return nil
}
