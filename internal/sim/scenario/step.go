package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
)

// Step is a scripted event. Steps are executed in the order in which the file lists them.
//
// TestReference copies the comments of all fields into docs/reference/scenario-keys.md.
type Step struct {
	// When to take the step, measured from the start of the fault phase. Must not be before the previous step.
	At time.Duration `json:"at,omitempty" yaml:"at" zero:"plain"`
	// Alternative to `at`: the delay after the previous step.
	After time.Duration `json:"after,omitempty" yaml:"after" zero:"plain"`
	// Alternative to `at`: take the step as soon as this condition holds.
	When *Condition `json:"when,omitempty" yaml:"when"`
	// How long to wait for `when` before the run fails. Default 30s.
	Within time.Duration `json:"within,omitempty" yaml:"within"`

	// A verb; see below.
	Do string `json:"do" yaml:"do"`

	// What the step acts on; see below.
	On Selectors `json:"on,omitempty" yaml:"on"`
	// Shorthand for `on: osd.N`; a number or a list.
	OSD []string `json:"osd,omitempty" yaml:"osd"`
	// Shorthand for `on: mon.X`.
	Mon []string `json:"mon,omitempty" yaml:"mon"`
	// Shorthand for `on: host N`.
	Host []string `json:"host,omitempty" yaml:"host"`
	// Shorthand for `on: rack N`.
	Rack []string `json:"rack,omitempty" yaml:"rack"`
	// Shorthand for `on: zone N`.
	Zone []string `json:"zone,omitempty" yaml:"zone"`

	// For cut, refuse, delay and drop: the other side. Default `others`. For hold and release: the receivers.
	From Selectors `json:"from,omitempty" yaml:"from"`
	// For cut, delay and drop: the affected direction, which is both (the default), out (sent by `on`) or in
	// (received by `on`).
	Way string `json:"way,omitempty" yaml:"way"`

	// For slow: latency added to each commit. For delay: latency added to each message.
	By time.Duration `json:"by,omitempty" yaml:"by"`
	// For drop: the share of packets lost in each direction, such as 5 %.
	Loss *Percent `json:"loss,omitempty" yaml:"loss"`
	// For fill: how full the disk becomes, such as 97 %. For reweight and weight: a weight, such as 0.5. For
	// balancer and load: on or off. For change: the edits. For command: its name.
	To string `json:"to,omitempty" yaml:"to"`
	// For command: its arguments, each as NAME=VALUE; see the [commands](policies.md#commands).
	Args []string `json:"args,omitempty" yaml:"args"`
	// For add: the number of OSDs.
	Count int `json:"count,omitempty" yaml:"count"`
	// For kill: also cut the machine's power, so that connections time out instead of being refused.
	Power bool `json:"power,omitempty" yaml:"power"`
	// For pool, put and get: the name of the pool. Default: the first pool. For create: the name of the new pool.
	Pool string `json:"pool,omitempty" yaml:"pool"`
	// For pool and create: the number of replicas or shards of each object.
	Size int `json:"size,omitempty" yaml:"size"`
	// For create: the number of data shards, which makes an erasure pool; see cluster.k.
	K int `json:"k,omitempty" yaml:"k" zero:"plain"`
	// For create with k: host (the default), rack, zone or osd.
	Domain string `json:"failure_domain,omitempty" yaml:"failure_domain"`
	// For pool and create: the number of replicas that must be available to serve clients.
	Min int `json:"min_size,omitempty" yaml:"min_size"`
	// For pool: the new, higher number of PGs. The PGs split in steps, and pgp_num is then raised to match.
	// For create: the initial number.
	PGs int `json:"pg_num,omitempty" yaml:"pg_num"`
	// For pool: the lease duration.
	Lease time.Duration `json:"read_lease_interval,omitempty" yaml:"read_lease_interval"`
	// For put and get: the name of the object.
	Object string `json:"object,omitempty" yaml:"object"`
	// For put: the size of the object, such as 100 or 1M, up to 4 MiB. Default 0.
	Bytes int `json:"bytes,omitempty" yaml:"bytes" zero:"plain" unit:"bytes"`
	// For put, instead of `bytes`: the object's content, a text of up to 64 bytes.
	Value string `json:"value,omitempty" yaml:"value"`
	// For flag: the name of the flag, such as noout.
	Flag string `json:"flag,omitempty" yaml:"flag"`
	// For scrub: read all data instead of comparing only metadata.
	Deep bool `json:"deep,omitempty" yaml:"deep"`
	// For strike: the kind of random fault to inject.
	Random string `json:"random,omitempty" yaml:"random"`
	// For check: the condition that must hold now.
	That *Condition `json:"that,omitempty" yaml:"that"`

	// Undo the step after this long.
	For time.Duration `json:"for,omitempty" yaml:"for"`
	// Alternative to `for`: undo the step as soon as this condition holds.
	Until *Condition `json:"until,omitempty" yaml:"until"`

	// By default, the run fails unless the step [takes effect](#steps-without-effect). With `rejected`, it fails unless
	// the monitors reject the step. With `any`, it accepts both.
	Outcome string `json:"outcome,omitempty" yaml:"outcome"`

	// NewHost makes an add step from the web UI conditional: its host must not exist, and must get at least as many OSDs
	// as the smallest one. A file needs no such key, because it lists everything that happens to its cluster.
	NewHost bool `json:"new_host,omitempty" yaml:"-"`

	// Line is the step's line number in the file.
	Line int `json:"-" yaml:"-"`
}

// AsWait returns a no-op step with the same start time or start condition.
func (s *Step) AsWait() Step {
	return Step{At: s.At, After: s.After, When: s.When, Within: s.Within, Do: "wait", Line: s.Line}
}

// StartText describes the step's start time or start condition, for use in messages to the user.
func (s *Step) StartText() string {
	switch {
	case s.When != nil:
		return "when " + s.When.String()
	case s.At > 0:
		return "at " + s.At.String()
	}
	return s.After.String() + " after the previous step"
}

// Patience returns how long to wait for the step's When condition to hold: Within, or 30 seconds by default.
func (s *Step) Patience() time.Duration {
	if s.Within == 0 {
		return 30 * time.Second
	}
	return s.Within
}

// Selectors returns everything that the step acts on: the selectors in On, plus those from the shorthand fields OSD,
// Mon, Host, Rack and Zone.
func (s *Step) Selectors() Selectors {
	all := slices.Clone(s.On)
	for _, short := range []struct {
		prefix string
		names  []string
	}{{"osd.", s.OSD}, {"mon.", s.Mon}, {"host ", s.Host}, {"rack ", s.Rack}, {"zone ", s.Zone}} {
		for _, name := range short.names {
			if t, err := ParseSelector(short.prefix + name); err == nil {
				all = append(all, t)
			}
		}
	}
	return all
}

// Share returns how full a valid `fill` step makes the disks, or 0 if the step has no `to` key.
func (s *Step) Share() Percent {
	var p Percent
	_ = p.UnmarshalText([]byte(s.To)) // cannot fail, because Validate has checked s.To
	return p
}

// LostShare returns the share of packets that a `drop` step loses, or 0 for any other step.
func (s *Step) LostShare() Percent {
	if s.Loss == nil {
		return 0
	}
	return *s.Loss
}

// HostOf returns the number of the host on which an `add` step puts the OSD with the given id.
func (s *Step) HostOf(id int) int {
	if hosts := s.Selectors(); len(hosts) > 0 {
		return hosts[0].N
	}
	return id
}

// NamesZone reports whether the step has a zone selector in `on` or `from`.
func (s *Step) NamesZone() bool { return s.Selectors().Has(Zone) || s.From.Has(Zone) }

// IsFromOthers reports whether the other side of a network step includes `others`, which is the default.
func (s *Step) IsFromOthers() bool { return s.From == nil || s.From.Has(Others) }

// String returns a human-readable description of the step.
func (s *Step) String() string {
	text, from, to := s.Do, " from ", " to "
	add := func(word, value string) {
		if value != "" && value != "0s" && value != "0" {
			text += word + value
		}
	}
	switch s.Do {
	case "change":
		return "change: " + abbreviated(s.To)
	case "command":
		return strings.Join(append([]string{s.To}, s.Args...), " ")
	case "check":
		add(" that ", s.That.String())
	case "balancer", "load":
		to = " "
	case "drop":
		text += " " + s.LostShare().String() + " of the packets of"
		from = " with "
	case "flag":
		add(" ", s.Flag)
	case "put":
		return s.putText()
	case "get":
		return s.getText()
	case "hold", "release":
		return fmt.Sprintf("%s messages from %v to %v", s.Do, s.Selectors(), s.From)
	case "strike":
		add(" ", s.Random)
	}
	if s.Count > 0 {
		text += " " + units.CountText(s.Count, "osd")
	}
	add(" ", s.Selectors().String())
	add(from, s.From.String())
	if s.Way != "" && s.Way != "both" {
		text += ", " + s.Way + " only"
	}
	add(" by ", s.By.String())
	add(to, s.To)
	add(" ", s.Pool)
	if p := s.NewPool(); p.K > 0 {
		text += fmt.Sprintf(" erasure %v by %s", Code{p.K, p.Size - p.K}, p.Domain)
	} else {
		add(" size ", strconv.Itoa(s.Size))
	}
	add(" min_size ", strconv.Itoa(s.Min))
	add(" pg_num ", strconv.Itoa(s.PGs))
	add(" read_lease_interval ", s.Lease.String())
	add(" for ", s.For.String())
	if s.Until != nil {
		text += " until " + s.Until.String()
	}
	return text
}
