package scenario

import (
	"slices"
	"strconv"
	"time"
)

// Step is something that happens to the cluster at some time. Steps are taken in the order of the file.
//
// TestReference copies the comments of all fields into docs/experiment/simulator.md.
type Step struct {
	At     time.Duration `json:"at,omitempty" yaml:"at"`         // time since the faults began; not before the previous step
	After  time.Duration `json:"after,omitempty" yaml:"after"`   // or: time since the previous step
	When   *Condition    `json:"when,omitempty" yaml:"when"`     // or: take the step as soon as this condition holds
	Within time.Duration `json:"within,omitempty" yaml:"within"` // longest time to wait for `when`; after it the run fails; default 30s

	Do string `json:"do" yaml:"do"` // a verb: see below

	On   Selectors `json:"on,omitempty" yaml:"on"`     // what the step acts on: see below
	OSD  []string  `json:"osd,omitempty" yaml:"osd"`   // short for `on: osd.N`; a number or a list
	Mon  []string  `json:"mon,omitempty" yaml:"mon"`   // short for `on: mon.X`
	Host []string  `json:"host,omitempty" yaml:"host"` // short for `on: host N`
	Rack []string  `json:"rack,omitempty" yaml:"rack"` // short for `on: rack N`

	From Selectors `json:"from,omitempty" yaml:"from"` // cut, refuse, delay: the other side; default others
	Way  string    `json:"way,omitempty" yaml:"way"`   // cut, delay: which messages are affected: both (default), out (those that `on` sends) or in (those that it receives)

	By     time.Duration `json:"by,omitempty" yaml:"by"`                                   // slow: time added to each commit; delay: time added to each message
	To     string        `json:"to,omitempty" yaml:"to"`                                   // fill: how full the disk is, such as 97 %; reweight: a weight, such as 0.5
	Count  int           `json:"count,omitempty" yaml:"count"`                             // add: number of OSDs
	Power  bool          `json:"power,omitempty" yaml:"power"`                             // kill: the machine loses power, too, so that connections time out instead of being refused
	Pool   string        `json:"pool,omitempty" yaml:"pool"`                               // pool: name of the pool; default the first one
	Size   int           `json:"size,omitempty" yaml:"size"`                               // pool: copies of each object
	Min    int           `json:"min_size,omitempty" yaml:"min_size"`                       // pool: copies that must be available for clients to be served
	Lease  time.Duration `json:"read_lease_interval,omitempty" yaml:"read_lease_interval"` // pool: duration of leases
	Flag   string        `json:"flag,omitempty" yaml:"flag"`                               // flag: name of the flag, such as noout
	Deep   bool          `json:"deep,omitempty" yaml:"deep"`                               // scrub: read all data, instead of comparing only metadata
	Random string        `json:"random,omitempty" yaml:"random"`                           // strike: a kind of random fault
	That   *Condition    `json:"that,omitempty" yaml:"that"`                               // check: the condition that must hold now

	For   time.Duration `json:"for,omitempty" yaml:"for"`     // undo the step after this time
	Until *Condition    `json:"until,omitempty" yaml:"until"` // or: undo the step as soon as this condition holds

	Line int `json:"-" yaml:"-"` // number of the line in the file
}

// AsWait returns a step that does nothing, at the same time or on the same condition.
func (s *Step) AsWait() Step {
	return Step{At: s.At, After: s.After, When: s.When, Within: s.Within, Do: "wait", Line: s.Line}
}

// StartText describes when the step is taken, for messages.
func (s *Step) StartText() string {
	switch {
	case s.When != nil:
		return "when " + s.When.String()
	case s.At > 0:
		return "at " + s.At.String()
	}
	return s.After.String() + " after the step above"
}

// Patience returns how long to wait for When.
func (s *Step) Patience() time.Duration {
	if s.Within == 0 {
		return 30 * time.Second
	}
	return s.Within
}

// Selectors returns everything that the step acts on: On, and the short keys OSD, Mon, Host and Rack.
func (s *Step) Selectors() Selectors {
	all := slices.Clone(s.On)
	for _, short := range []struct {
		prefix string
		names  []string
	}{{"osd.", s.OSD}, {"mon.", s.Mon}, {"host ", s.Host}, {"rack ", s.Rack}} {
		for _, name := range short.names {
			if t, err := ParseSelector(short.prefix + name); err == nil {
				all = append(all, t)
			}
		}
	}
	return all
}

// Share returns how full a valid step `fill` makes the disks; 0 if the step has no key `to`.
func (s *Step) Share() Percent {
	var p Percent
	_ = p.UnmarshalText([]byte(s.To)) // Validate has checked it
	return p
}

// IsFromOthers reports whether the other side of a step on links includes `others`, which is the default.
func (s *Step) IsFromOthers() bool { return s.From == nil || s.From.Has(Others) }

// String describes the step for people.
func (s *Step) String() string {
	text := s.Do
	add := func(word, value string) {
		if value != "" && value != "0s" && value != "0" {
			text += word + value
		}
	}
	switch s.Do {
	case "check":
		add(" that ", s.That.String())
	case "flag":
		add(" ", s.Flag)
	case "strike":
		add(" ", s.Random)
	}
	if s.Count > 0 {
		text += " " + strconv.Itoa(s.Count) + " osds"
	}
	add(" ", s.Selectors().String())
	add(" from ", s.From.String())
	if s.Way != "" && s.Way != "both" {
		text += ", " + s.Way + " only"
	}
	add(" by ", s.By.String())
	add(" to ", s.To)
	add(" ", s.Pool)
	add(" size ", strconv.Itoa(s.Size))
	add(" min_size ", strconv.Itoa(s.Min))
	add(" read_lease_interval ", s.Lease.String())
	add(" for ", s.For.String())
	if s.Until != nil {
		text += " until " + s.Until.String()
	}
	return text
}
