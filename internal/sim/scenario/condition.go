package scenario

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"zeph/pkg/status"
)

// Condition is a predicate on the cluster's state, used in steps and in expectations (see Claim).
//
//	pg 1.0 [not] active       the PG's state contains this word; a PG without a primary has no state
//	all pgs [not] clean       the same for every PG; with "not", at least one PG is not clean
//	clean                     short for "all pgs clean"; likewise "active"
//	osd.3 [not] up            according to the newest map; likewise "in"
//	health [not] OSD_DOWN     zeph health reports this code; likewise "ok"
//	all pools [not] resized   every pool has reached its pg_num and pgp_num; data may still be moving
//	balancer [not] resting    according to zeph balancer status; likewise "working", "waiting" and "off"
type Condition struct {
	Of  string // what the condition is about: pg, pgs, pools, osd, balancer or health
	PG  string
	OSD int
	Not bool
	Is  string
}

// PGStates lists the words that a placement group's state can contain.
var PGStates = []string{"active", "peered", "peering", "activating", "down", "incomplete", "unknown", "clean", "wait", "laggy", "recovering", "recovery_wait",
	"undersized", "degraded", "remapped", "backfilling", "backfill_wait", "backfill_toofull", "recovery_unfound", "scrubbing", "inconsistent",
	"recovery_toofull"}

var balancerStates = []string{status.BalancerOff, status.BalancerWaiting, status.BalancerWorking, status.BalancerResting}

// UnmarshalText parses a condition.
func (c *Condition) UnmarshalText(text []byte) error {
	words := strings.Fields(string(text))
	bad := fmt.Errorf("condition %q: expected one such as: pg 1.0 active, all pgs clean, osd.3 not up, health OSD_DOWN", text)
	*c = Condition{}
	if len(words) == 1 && (words[0] == "clean" || words[0] == "active") {
		words = []string{"all", "pgs", words[0]}
	}
	var states []string
	switch {
	case len(words) > 2 && words[0] == "pg":
		c.Of, c.PG, states, words = "pg", words[1], PGStates, words[2:]
		if err := parsePGName(c.PG); err != nil {
			return err
		}
	case len(words) > 2 && words[0] == "all" && words[1] == "pgs":
		c.Of, states, words = "pgs", PGStates, words[2:]
	case len(words) > 2 && words[0] == "all" && words[1] == "pools":
		c.Of, states, words = "pools", []string{"resized"}, words[2:]
	case len(words) > 1 && words[0] == "balancer":
		c.Of, states, words = "balancer", balancerStates, words[1:]
	case len(words) > 1 && strings.HasPrefix(words[0], "osd."):
		t, err := ParseSelector(words[0])
		if err != nil {
			return err
		}
		c.Of, c.OSD, states, words = "osd", t.N, []string{"up", "in"}, words[1:]
	case len(words) > 1 && words[0] == "health":
		c.Of, words = "health", slices.DeleteFunc(words[1:], func(w string) bool { return w == "says" })
	default:
		return bad
	}
	if c.Not = len(words) > 0 && words[0] == "not"; c.Not {
		words = words[1:]
	}
	if len(words) != 1 {
		return bad
	}
	c.Is = words[0]
	if states != nil && !slices.Contains(states, c.Is) {
		return unknownWord("state", c.Is, states)
	}
	if states == nil && c.Is != "ok" && c.Is != strings.ToUpper(c.Is) {
		return fmt.Errorf("health %q: expected ok, or a code such as OSD_DOWN", c.Is)
	}
	return nil
}

// String returns the form that UnmarshalText parses.
func (c *Condition) String() string {
	of := map[string]string{"pg": "pg " + c.PG, "pgs": "all pgs", "pools": "all pools", "osd": fmt.Sprint("osd.", c.OSD)}[c.Of]
	of = cmp.Or(of, c.Of)
	if c.Not {
		of += " not"
	}
	return of + " " + c.Is
}

// MarshalText returns the same as String.
func (c Condition) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// State is a snapshot of the cluster, against which conditions are evaluated.
type State interface {
	PGState(pg string) string // such as active+clean
	PGStates() iter.Seq[string]
	IsUp(osd int) bool
	IsIn(osd int) bool
	HealthCodes() (codes []string, known bool) // known is false while no monitor reports health
}

// GrowthState is a State that also reports on resizing and balancing. Conditions about resizing or the balancer never
// hold in a State that does not implement this interface.
type GrowthState interface {
	State
	AllResized() bool
	BalancerState() string // empty if unknown
}

// Holds reports whether the condition holds in a state. If the state does not tell, then neither the condition nor its
// negation holds.
func (c *Condition) Holds(s State) bool { return c.isKnown(s) && c.holdsWithoutNot(s) != c.Not }

// isKnown reports whether a state says anything about the condition.
func (c *Condition) isKnown(s State) bool {
	g, hasGrowth := s.(GrowthState)
	switch c.Of {
	case "pg":
		return s.PGState(c.PG) != ""
	case "pgs":
		for range s.PGStates() {
			return true
		}
		return false
	case "pools":
		return hasGrowth
	case "balancer":
		return hasGrowth && g.BalancerState() != ""
	case "health":
		codes, known := s.HealthCodes()
		return known || c.Is == "ok" || slices.Contains(codes, c.Is) // health that is unknown is not ok
	}
	return true
}

func (c *Condition) holdsWithoutNot(s State) bool {
	switch c.Of {
	case "pg":
		return HasWord(s.PGState(c.PG), c.Is)
	case "pgs":
		for state := range s.PGStates() {
			if !HasWord(state, c.Is) {
				return false
			}
		}
		return true
	case "pools":
		return s.(GrowthState).AllResized()
	case "balancer":
		return s.(GrowthState).BalancerState() == c.Is
	case "osd":
		return (c.Is == "up" && s.IsUp(c.OSD)) || (c.Is == "in" && s.IsIn(c.OSD))
	}
	codes, known := s.HealthCodes()
	if c.Is == "ok" {
		return known && len(codes) == 0
	}
	return slices.Contains(codes, c.Is)
}

// HasWord reports whether a PG's state contains a word. States are words joined by +, such as active+clean.
func HasWord(state, word string) bool { return slices.Contains(strings.Split(state, "+"), word) }

// Claim is an assertion about a whole run, which is checked when the run ends.
//
//	healthy within 30s                        every PG is active+clean this soon after the faults end
//	available at least 99 %                   every PG serves clients for this share of the fault phase
//	available at most 90 %                    the opposite: some PG must not serve for the rest
//	no gap over 2s                            no period in which some PG does not serve lasts longer than this
//	a gap over 2s                             the opposite: at least one does
//	health says OSD_DOWN while osd.3 not up   zeph health reports the code at least once while the condition holds
type Claim struct {
	Kind  ClaimKind
	Span  time.Duration
	Share Percent
	Code  string
	While Condition
}

// ClaimKind identifies a kind of claim by its opening words.
type ClaimKind string

// The kinds of claims.
const (
	Healthy    ClaimKind = "healthy within"
	AtLeast    ClaimKind = "available at least"
	AtMost     ClaimKind = "available at most"
	NoGapOver  ClaimKind = "no gap over"
	GapOver    ClaimKind = "a gap over"
	HealthSays ClaimKind = "health says"
)

// ClaimKinds lists all kinds of claims.
var ClaimKinds = []ClaimKind{Healthy, AtLeast, AtMost, NoGapOver, GapOver, HealthSays}

// UnmarshalText parses a claim.
func (c *Claim) UnmarshalText(text []byte) error {
	sentence := strings.Join(strings.Fields(string(text)), " ")
	for _, kind := range ClaimKinds {
		if rest, ok := strings.CutPrefix(sentence, string(kind)+" "); ok {
			c.Kind = kind
			return c.parseRest(rest)
		}
	}
	var forms []string
	for _, k := range ClaimKinds {
		forms = append(forms, string(k)+" …")
	}
	return fmt.Errorf("claim %q: expected one of: %s", sentence, strings.Join(forms, ", "))
}

// parseRest parses the text that follows a claim's opening words (its ClaimKind).
func (c *Claim) parseRest(text string) (err error) {
	switch c.Kind {
	case AtLeast, AtMost:
		return c.Share.UnmarshalText([]byte(text))
	case HealthSays:
		code, while, ok := strings.Cut(text, " while ")
		if !ok {
			return fmt.Errorf("claim %q: expected: health says CODE while CONDITION", "health says "+text)
		}
		c.Code = code
		return c.While.UnmarshalText([]byte(while))
	}
	c.Span, err = ParseDuration(text)
	return err
}

// String returns the form that UnmarshalText parses.
func (c *Claim) String() string {
	switch c.Kind {
	case AtLeast, AtMost:
		return string(c.Kind) + " " + c.Share.String()
	case HealthSays:
		return string(c.Kind) + " " + c.Code + " while " + c.While.String()
	}
	return string(c.Kind) + " " + c.Span.String()
}

// MarshalText returns the same as String.
func (c Claim) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// Outcome holds the measurements of a run, against which claims are evaluated.
type Outcome struct {
	// time from the end of the faults until every PG was active+clean; negative if that never happened
	Healing time.Duration
	Active  Percent       // share of the fault phase in which every PG served clients
	Gap     time.Duration // longest period in which some PG did not
	Warned  bool          // the claim's health code was raised while its condition held
}

// Holds reports whether the claim holds for a run.
func (c *Claim) Holds(o Outcome) bool {
	switch c.Kind {
	case Healthy:
		return o.Healing >= 0 && o.Healing <= c.Span
	case AtLeast:
		return o.Active >= c.Share
	case AtMost:
		return o.Active <= c.Share
	case NoGapOver:
		return o.Gap <= c.Span
	case GapOver:
		return o.Gap > c.Span
	case HealthSays:
		return o.Warned
	}
	return false
}
