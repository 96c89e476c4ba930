package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/scenario"
)

// Strike is a single injection of a random fault. Its random choices depend only on its kind and number, so it behaves
// the same on the same cluster even when other strikes are dropped to minimize a failing run.
type Strike struct {
	Kind         string        `json:"kind"`
	Number       int           `json:"number"`
	At           time.Duration `json:"at"`            // time since Report.Began
	Did          []string      `json:"did,omitempty"` // human-readable list of what it did
	actions      []action
	fromScenario bool // whether a scenario step triggered it
}

// String formats the strike for ParseStrike, such as isolate/3@2.51s.
func (s *Strike) String() string { return eventName(s.Kind, s.Number, s.At) }

// id identifies the strike in the trace and names its random generator. A fault kind's alias yields the same id as its
// canonical name.
func (s *Strike) id() string { return scenario.KindName(s.Kind) + "/" + strconv.Itoa(s.Number) }

// ParseStrike parses a strike that String formatted.
func ParseStrike(text string) (Strike, error) {
	kind, number, at, err := parseEvent(text)
	if err == nil && scenario.KindNamed(kind) == nil {
		err = fmt.Errorf("strike %q: unknown fault kind %q", text, kind)
	}
	return Strike{Kind: kind, Number: number, At: at}, err
}

// eventName formats the name of a strike or operation.
func eventName(name string, number int, at time.Duration) string {
	return fmt.Sprintf("%s/%d@%v", name, number, at)
}

// parseEvent parses a name that eventName formatted.
func parseEvent(text string) (name string, number int, at time.Duration, err error) {
	what, when, _ := strings.Cut(text, "@")
	name, count, _ := strings.Cut(what, "/")
	number, errN := strconv.Atoi(count)
	at, errAt := scenario.ParseDuration(when)
	if errN != nil || errAt != nil || number < 1 {
		return "", 0, 0, fmt.Errorf("%q: expected NAME/NUMBER@TIME, such as crash/3@2.5s", text)
	}
	return name, number, at, nil
}

// planStrikes returns a run's random faults in chronological order. They come from Options.Strikes or are generated
// independently for each fault kind.
func (c *Cluster) planStrikes() []*Strike {
	var all []*Strike
	if c.opt.Strikes != nil {
		for _, s := range c.opt.Strikes {
			all = append(all, &Strike{Kind: s.Kind, Number: s.Number, At: s.At})
		}
	} else {
		for _, f := range c.cfg.Faults {
			r := core.RandFor(c.cfg.Seed, "plan/"+scenario.KindName(f.Kind))
			at := drawDuration(r, 0, 2*f.Every)
			for n := 1; at < time.Duration(c.cfg.Seconds)*time.Second; n++ {
				all = append(all, &Strike{Kind: f.Kind, Number: n, At: at})
				at += drawDuration(r, 0, 2*f.Every)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Strike) int { return cmp.Compare(a.At, b.At) })
	return all
}

// carryOut injects the striker's fault, unless the fault phase is over.
func (st *striker) carryOut() {
	if st.faultsEnded {
		return
	}
	st.c.faults++
	st.strikes = append(st.strikes, st.strike)
	st.recording(func() {
		st.c.w.Note("nemesis", "fault", st.strike.id())
		strikeFuncs[scenario.KindName(st.strike.Kind)](st)
	})
}

// recording calls the function do and records the events that it notes as actions of the strike (the injected fault).
func (st *striker) recording(do func()) {
	w := st.c.w
	outer := w.onNote
	if st.strike != nil {
		w.onNote = st.record
	}
	do()
	w.onNote = outer
}

// action is one step that a strike (an injected fault) performed on one or more nodes.
type action struct {
	after      time.Duration // time since the fault was injected
	node, what string
	to         []string
}

// record adds an action to the strike.
func (st *striker) record(node, what, text string) {
	if node == "nemesis" {
		return
	}
	s := st.strike
	after := (st.c.w.now - st.c.began - s.At).Round(time.Millisecond)
	for i := range s.actions {
		if d := &s.actions[i]; d.after == after && d.node == node && d.what == what {
			d.to = append(d.to, text)
			return
		}
	}
	s.actions = append(s.actions, action{after, node, what, []string{text}})
}

// describe formats the strike's actions as text and stores them in s.Did. Nodes that did the same thing share a line.
func (s *Strike) describe() {
	s.Did = nil
	for i := 0; i < len(s.actions); i++ {
		d := s.actions[i]
		nodes := d.node
		for ; i+1 < len(s.actions) && s.actions[i+1].sameAs(d); i++ {
			nodes += ", " + s.actions[i+1].node
		}
		line := strings.TrimSpace(nodes + " " + d.what + " " + strings.Join(d.to, ", "))
		if d.after > 0 {
			line = "+" + d.after.String() + " " + line
		}
		s.Did = append(s.Did, line)
	}
}

func (d action) sameAs(other action) bool {
	return d.after == other.after && d.what == other.what && slices.Equal(d.to, other.to)
}
