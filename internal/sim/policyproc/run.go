package policyproc

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/policy"
)

// maxTranscript limits the bytes that are kept to repeat a run. Of a longer run, only the first part is repeated.
const maxTranscript = 64 << 20

// Run is a program's part in one run of a scenario. It implements policy.Policy. The caller must call Close.
type Run struct {
	// WillRepeat must be set before Start for Repeat to check anything.
	WillRepeat bool

	ctx        context.Context
	program    *Program
	parameters Parameters
	seed       uint64
	session    *session // of the latest Start
}

// NewRun prepares a run. It starts nothing. Once ctx is done, the program aborts the run at its next event.
func (p *Program) NewRun(ctx context.Context, seed uint64, parameters Parameters) *Run {
	if parameters == nil {
		parameters = Parameters{}
	}
	// The run's own seed would let a program look up the faults. This one fits into any language's integers.
	own := 1 + uint64(core.RandFor(seed, "policy").IntN(1<<31-1))
	return &Run{ctx: ctx, program: p, parameters: parameters, seed: own}
}

// Start starts a new process, so a simulation can be repeated with the same options.
func (r *Run) Start(c policy.Cluster) (end func()) {
	r.Close()
	s := newSession(c)
	r.session = s
	if r.WillRepeat {
		s.transcript = new(transcript)
	}
	start := &event{Event: "start", Protocol: protocolVersion, Seed: r.seed, Parameters: r.parameters}
	var err error
	if s.program, err = r.program.start(r.ctx); err != nil {
		s.fail(start, err)
	}
	s.deliver(start)
	return func() {
		s.deliver(&event{Event: "end"})
		if s.program != nil {
			s.program.process.Close()
		}
		s.stop()
	}
}

// Close kills whatever is left of the program, as after a run that panicked.
func (r *Run) Close() {
	if r != nil && r.session != nil {
		r.session.stop()
	}
}

// Outcome returns what the policy has done, or nil if there is no policy or it never started.
func (r *Run) Outcome() *Outcome {
	if r == nil || r.session == nil {
		return nil
	}
	o := r.session.outcome()
	o.Digest = fmt.Sprintf("%.16x", r.session.digest.Sum(nil))
	return o
}

// turn is an event with its effects.
type turn struct {
	kind    string
	at      time.Duration
	line    []byte
	effects string
}

// transcript holds the first turns of a run.
type transcript struct {
	turns []turn
	bytes int
}

func (t *transcript) add(next turn) {
	if t != nil && t.bytes < maxTranscript {
		t.turns, t.bytes = append(t.turns, next), t.bytes+len(next.line)+len(next.effects)
	}
}

// Repeat sends the run's events to a new process, and returns an error unless it responds as the first one did. The
// simulator is deterministic, so this amounts to repeating the seed, at a fraction of the cost.
func (r *Run) Repeat() error {
	if r.session == nil || r.session.transcript == nil || r.session.Failure != "" {
		return nil
	}
	again, err := r.program.start(r.ctx)
	if err != nil {
		return fmt.Errorf("when the seed was repeated, the policy %w", err)
	}
	defer again.stop()
	for _, t := range r.session.transcript.turns {
		effects, _, err := again.exchange(t.line)
		if text := effectsText(effects); err == nil && text != t.effects {
			err = fmt.Errorf("wrote %s instead of %s", describeDifference(text, t.effects), describeDifference(t.effects, text))
		}
		if err != nil {
			return fmt.Errorf("the policy is not deterministic: when the seed was repeated, on the %s event at %.2f s it %w; "+
				"take time and random numbers only from the events, and keep no files between runs", t.kind, t.at.Seconds(), err)
		}
	}
	again.process.Close()
	return nil
}

// describeDifference returns the part of a text that is around its first difference from another.
func describeDifference(text, other string) string {
	same := 0
	for same < min(len(text), len(other)) && text[same] == other[same] {
		same++
	}
	if from := same - maxText/2; from > 0 {
		text = "…" + text[from:]
	}
	return cmp.Or(shorten(text), "no effect")
}
