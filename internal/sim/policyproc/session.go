package policyproc

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"zeph/internal/run/lineproc"
	"zeph/internal/sim/policy"
)

// protocolVersion is in the start event. It changes only if a program has to.
const protocolVersion = 1

// Limits that keep a run finite, and its memory bounded.
const (
	maxPending   = 1000      // timers, commands and requests
	maxEventRate = 20_000    // in one second of the cluster's time
	maxChanges   = 10_000    // commands that change something, in a run
	maxWritten   = 256 << 20 // bytes, in a run
)

// event is a line of a program's input.
type event struct {
	Event string          `json:"event"`
	NowMS float64         `json:"now_ms"`
	ID    json.RawMessage `json:"id,omitempty"`

	Protocol   int        `json:"protocol,omitempty"`
	Seed       uint64     `json:"seed,omitempty"`
	Parameters Parameters `json:"parameters,omitzero"`

	Error *replyError `json:"error,omitempty"`
	Text  string      `json:"text,omitempty"`
	Value any         `json:"value,omitempty"`
}

// session connects one process to one cluster.
type session struct {
	cluster policy.Cluster
	program *conversation // nil once it has been stopped
	record
	primaries  primaries
	counters   pgCounters
	digest     hash.Hash
	transcript *transcript // nil unless the run will be repeated

	pending     map[string]bool // by id
	second      time.Duration   // the one in which the latest event was
	events      int             // in that second
	sentChanges int
	written     int
}

func newSession(c policy.Cluster) *session {
	return &session{cluster: c, digest: sha256.New(), pending: make(map[string]bool), counters: pgCounters{},
		record: record{measurements: make(map[string]*measurement)}}
}

func (s *session) stop() {
	if s.program != nil {
		s.program.stop()
		s.program = nil
	}
}

// fail stops the program and aborts the run. err continues a sentence that starts with "the policy".
func (s *session) fail(ev *event, err error) {
	s.Failure = fmt.Sprintf("on the %s event at %.2f s, the policy %v", ev.Event, s.cluster.Now().Seconds(), err)
	if s.program != nil {
		s.Output = lineproc.Excerpt(s.program.last)
	}
	s.stop()
	s.cluster.Abort(s.Failure)
}

// deliver sends an event, and executes its effects.
func (s *session) deliver(ev *event) {
	if s.program == nil {
		return
	}
	if err := s.handle(ev); err != nil {
		s.fail(ev, err)
	}
}

func (s *session) handle(ev *event) error {
	now := s.cluster.Now()
	if second := now.Truncate(time.Second); second != s.second {
		s.second, s.events = second, 0
	}
	if s.events++; s.events > maxEventRate {
		return fmt.Errorf("flooded the cluster: it caused more than %d events in one second", maxEventRate)
	}
	delete(s.pending, string(ev.ID))
	ev.NowMS = float64(now.Microseconds()) / 1000
	line, err := json.Marshal(ev)
	if err != nil {
		return fmt.Errorf("cannot be sent the event: %w", err)
	}
	line = append(line, '\n')
	effects, log, err := s.program.exchange(line)
	for _, text := range log {
		if s.addLine(&s.Log, "log lines", Line{now, text}) {
			s.cluster.Narrate("log: " + text)
		}
	}
	if err != nil {
		return err
	}
	text := effectsText(effects)
	_, _ = io.WriteString(s.digest, text+"\n") // a hash never fails
	s.transcript.add(turn{ev.Event, now, line, text})
	for _, e := range effects {
		if ev.Event == "end" && e.Effect != "measure" {
			return brokeProtocol(e.String(), errors.New("the run is over, so only measure and log are left"))
		}
		if err := s.execute(e); err != nil {
			return brokeProtocol(e.String(), err)
		}
	}
	return nil
}

func effectsText(effects []*effect) string {
	texts := make([]string, len(effects))
	for i, e := range effects {
		texts[i] = e.String()
	}
	return strings.Join(texts, " ")
}

func (s *session) execute(e *effect) error {
	switch {
	case e.Effect == "measure":
		return s.measure(s.cluster.Now(), e)
	case s.pending[string(e.ID)]:
		return errors.New("an earlier effect with this id is still waiting for its event")
	case len(s.pending) == maxPending:
		return fmt.Errorf("a policy can wait for at most %d timers and replies", maxPending)
	}
	s.pending[string(e.ID)] = true
	switch e.Effect {
	case "timer":
		s.cluster.After(time.Duration(e.MS*float64(time.Millisecond)), func() { s.deliver(&event{Event: "timer", ID: e.ID}) })
	case "osds":
		s.primaries.queryOSDs(s.cluster, func(views []osdView, err error) { s.reply(e, "", views, errorOf(err)) })
	case "command":
		return s.sendCommand(e)
	case "request":
		return s.sendRequest(e)
	}
	return nil
}

// reply delivers the result of an effect, which has either a value or an error.
func (s *session) reply(e *effect, text string, value any, err *replyError) {
	if err != nil {
		text, value = "", nil
	}
	s.deliver(&event{Event: "reply", ID: e.ID, Text: text, Value: value, Error: err})
}

func (s *session) sendCommand(e *effect) error {
	c, err := e.command()
	if err != nil {
		s.cluster.After(time.Millisecond, func() { s.commandEnded(e, policy.Answer{}, &replyError{codeRejected, err.Error()}) })
		return nil
	}
	if c.IsChange {
		s.sentChanges++
	}
	if s.sentChanges > maxChanges {
		return fmt.Errorf("a policy can send at most %d changes in a run", maxChanges)
	}
	s.cluster.Command(c, func(a policy.Answer, err error) { s.commandEnded(e, a, errorOf(err)) })
	return nil
}

func (s *session) commandEnded(e *effect, a policy.Answer, err *replyError) {
	if s.program == nil {
		return
	}
	if err.isRejection() {
		s.noteRejection(e.Name, err.Text)
	}
	isDryRun := strings.HasPrefix(a.Text, "not done: ")
	if commands[e.Name].isChange && !isDryRun {
		text := e.commandText()
		if err == nil {
			s.changes++
		} else {
			text += " (" + err.Code + ": " + shorten(err.Text) + ")"
		}
		if s.addLine(&s.Actions, "actions", Line{s.cluster.Now(), text}) {
			s.cluster.Narrate(text)
		}
	}
	var value any
	if len(a.JSON) > 0 && e.Name == "pg ls" {
		value = s.counters.continued(a.JSON)
	} else if len(a.JSON) > 0 {
		value = withZeros(e.Name, a.JSON)
	}
	s.reply(e, a.Text, value, err)
}

func (s *session) sendRequest(e *effect) error {
	r, err := e.request()
	if err != nil {
		return err
	}
	if s.written += len(r.Data); s.written > maxWritten {
		return fmt.Errorf("a policy can write at most %d MiB in a run", maxWritten>>20)
	}
	s.cluster.Request(r, func(o policy.Object, err error) { s.reply(e, "", objectValue(r.Op, o), requestError(r, err)) })
	return nil
}
