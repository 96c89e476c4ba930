package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/token"

	"zeph/internal/text/textfile"
	"zeph/internal/text/yamlfile"
)

// Problem is an error in a scenario file.
type Problem struct {
	Line, Column int // counted from 1
	Text         string
	Source       string // the offending line
}

// Problems holds all errors in a file, in order.
type Problems struct {
	File string
	List []Problem
}

// Error formats each problem with its position, the offending line, and a caret under the column.
func (p *Problems) Error() string {
	var b strings.Builder
	for i, one := range p.List {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s:%d:%d: %s", p.File, one.Line, one.Column, one.Text)
		if one.Source != "" {
			lead := strings.Map(func(r rune) rune { // keep tabs, so that the caret lines up
				if r == '\t' {
					return r
				}
				return ' '
			}, string([]rune(one.Source)[:max(0, min(one.Column-1, len([]rune(one.Source))))]))
			fmt.Fprintf(&b, "\n    %s\n    %s^", one.Source, lead)
		}
	}
	return b.String()
}

// newDecoder returns a decoder for a file.
func newDecoder(text []byte) *decoder {
	shown, _ := textfile.Text(text) // if decoding fails, yamlfile.Parse reports the error
	return &decoder{lines: strings.Split(string(shown), "\n"), positions: make(map[string]token.Position)}
}

// Parse parses and validates a scenario and fills in its defaults. The error is a *Problems that lists every problem
// found, not just the first.
func Parse(file string, text []byte) (s *Scenario, err error) { return parse(file, text, &checker{}) }

// ParseForAnyCluster is like Parse, but lets steps name daemons, hosts and racks that the scenario's cluster does not
// have. It is for runs on an existing cluster, which check the names against that cluster.
func ParseForAnyCluster(file string, text []byte) (*Scenario, error) {
	return parse(file, text, &checker{anyDaemons: true})
}

// ParseStored is like ParseForAnyCluster, for the copy of a scenario in the directory of a past run or study. It
// accepts whatever an earlier release has run, with the meaning that it had then.
func ParseStored(file string, text []byte) (*Scenario, error) {
	return parse(file, text, &checker{anyDaemons: true, isStored: true})
}

// SetsSeconds reports whether a valid scenario file has the key seconds. Parse fills in the longest time that the steps
// can take, but a run that sees how long they did take can end sooner.
func SetsSeconds(text []byte) bool {
	var s Scenario
	if body, err := yamlfile.Parse(text); err == nil && body != nil {
		newDecoder(text).decode(body, &s)
	}
	return s.Seconds != 0
}

func parse(file string, text []byte, c *checker) (s *Scenario, err error) {
	d := newDecoder(text)
	d.isStored = c.isStored
	fail := func() error {
		slices.SortStableFunc(d.problems, func(a, b Problem) int {
			if a.Line != b.Line {
				return a.Line - b.Line
			}
			return a.Column - b.Column
		})
		return &Problems{file, d.problems}
	}
	body, err := yamlfile.Parse(text)
	if e := new(yamlfile.Error); errors.As(err, &e) {
		first, _, _ := strings.Cut(e.Text, "\n")
		d.problem(token.Position{Line: e.Line, Column: e.Column}, "%s", first)
		return nil, fail()
	}
	if body == nil {
		d.problem(token.Position{Line: 1, Column: 1}, "the file is empty")
		return nil, fail()
	}
	s = new(Scenario)
	d.decode(body, s)
	s.Settings, s.Zeros = d.settings, d.zeros
	slices.Sort(s.Zeros)
	for i := range s.Steps {
		step := &s.Steps[i]
		step.Line = d.positions[fmt.Sprintf("steps[%d]", i)].Line
		if c.isStored && step.Do == "fill" {
			step.To = withPercentSign(step.To)
		}
	}
	misread := len(d.problems)
	d.checkWhole(s, c)
	problems := slices.Clone(d.problems[:misread])
	// Skip validation problems on lines that already have a decoding problem, since they are follow-on errors.
	for _, p := range d.problems[misread:] {
		if !slices.ContainsFunc(problems[:misread], func(q Problem) bool { return p.Line == q.Line }) {
			problems = append(problems, p)
		}
	}
	d.problems = problems
	if len(d.problems) > 0 {
		return nil, fail()
	}
	return s, nil
}

// checkWhole runs the checks that involve the entire scenario.
func (d *decoder) checkWhole(s *Scenario, c *checker) {
	d.checkWritten(s)
	d.checkWrittenMap(s)
	one := s.PGs != 0 || s.Size != 0 || s.MinSize != 0 || s.K != 0
	if one && len(s.Pools) > 0 {
		d.problem(d.positionOf("cluster.pools"), "pools: expected either pools, or pg_num, size and min_size")
	}
	for i := range s.Steps {
		step := s.Steps[i]
		if s.Map != nil { // its hosts and racks have any names
			step.Host, step.Rack = nil, nil
		}
		d.checkShortSelectors(fmt.Sprintf("steps[%d]", i), &step)
	}
	d.checkZeros(s)
	if s.Swarm {
		for _, p := range s.swarmZoneProblems() {
			d.problem(d.positionOf(p.path), "%s", p.text)
		}
		return // the simulator validates the rest after generating the missing values
	}
	s.Fill()
	if len(s.problems(c)) == 0 && !c.isStored {
		s.checkOrder(c)
	}
	for _, p := range c.problems {
		d.problem(d.positionOf(p.path), "%s", p.text)
	}
}

// checkShortSelectors checks a step's shorthand selector keys: `osd`, `mon`, `host`, `rack` and `zone`.
func (d *decoder) checkShortSelectors(path string, step *Step) {
	for _, k := range []struct {
		key, prefix string
		names       []string
	}{
		{"osd", "osd.", step.OSD}, {"mon", "mon.", step.Mon}, {"host", "host ", step.Host}, {"rack", "rack ", step.Rack},
		{"zone", "zone ", step.Zone},
	} {
		for _, name := range k.names {
			if _, err := ParseSelector(k.prefix + name); err != nil {
				expected := "number"
				if k.key == "mon" {
					expected = "name"
				}
				d.problem(d.positionOf(path+"."+k.key), "%s %q: expected a %s", k.key, name, expected)
			}
		}
	}
}
