package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// SelectorKind is one of the forms in which a step names what it acts on.
type SelectorKind string

// The kinds of selectors, as written in a scenario file.
const (
	OneOSD   SelectorKind = "osd.N"  // one OSD
	OneMon   SelectorKind = "mon.X"  // one monitor, such as mon.a
	Host     SelectorKind = "host N" // the OSDs on a host
	Rack     SelectorKind = "rack N" // the OSDs in a rack
	Zone     SelectorKind = "zone N" // the OSDs, monitors and clients in a zone; see Layout.Targets
	AllOSDs  SelectorKind = "all osds"
	AllMons  SelectorKind = "all mons"
	Leader   SelectorKind = "the leader"       // the leading monitor
	AnyOSD   SelectorKind = "any osd"          // a random OSD
	Primary  SelectorKind = "primary of pg P"  // a placement group's primary in the newest map
	Replicas SelectorKind = "replicas of pg P" // the PG's acting set, except for the primary
	Members  SelectorKind = "N of pg P"        // the first N members of the PG's acting set, primary first
	Others   SelectorKind = "others"           // only for `from`: all other daemons; see Layout.OtherSide
	Clients  SelectorKind = "clients"          // all clients
	PG       SelectorKind = "pg P"             // only for scrub and repair: a placement group
	AllPGs   SelectorKind = "all pgs"
)

// SelectorKinds lists all kinds.
var SelectorKinds = []SelectorKind{OneOSD, OneMon, Host, Rack, Zone, AllOSDs, AllMons, Leader, AnyOSD, Primary, Replicas, Members, Others, Clients, PG, AllPGs}

// Selector names the daemons, clients or placement groups that a step acts on. What it matches may change during a run,
// as with `the leader`.
type Selector struct {
	Kind SelectorKind
	N    int    // number of the OSD, host, rack or zone; for the Members kind, the number of members to select
	Name string // name of the monitor, or id of the placement group
}

var numberWords = []string{"", "one", "two", "three", "four", "five", "six"}

// shortForms maps the spellings that suit a command line to the spellings of SelectorKinds.
var shortForms = []struct {
	pattern *regexp.Regexp
	long    string
}{
	{regexp.MustCompile(`^leader$`), string(Leader)},
	{regexp.MustCompile(`^(osds|mons)$`), "all $1"},
	{regexp.MustCompile(`^(0|[1-9][0-9]*)$`), "osd.$1"},
	{regexp.MustCompile(`^(?:host=)?(h(?:0|[1-9][0-9]*))$`), "host $1"},
	{regexp.MustCompile(`^(?:rack=)?(r(?:0|[1-9][0-9]*))$`), "rack $1"},
	{regexp.MustCompile(`^(?:zone=)?(z(?:0|[1-9][0-9]*))$`), "zone $1"},
}

// ParseSelector parses a selector. It also accepts short forms, such as leader, mons, 3 and h1.
func ParseSelector(text string) (Selector, error) {
	text = strings.Join(strings.Fields(text), " ")
	for _, short := range shortForms {
		text = short.pattern.ReplaceAllString(text, short.long)
	}
	for _, r := range []SelectorKind{AllOSDs, AllMons, Leader, AnyOSD, Others, Clients, AllPGs} {
		if text == string(r) {
			return Selector{Kind: r}, nil
		}
	}
	for _, p := range []struct {
		prefix string
		letter string // letter that may precede the number, as in "host h3"
		role   SelectorKind
	}{{"osd.", "", OneOSD}, {"host ", "h", Host}, {"rack ", "r", Rack}, {"zone ", "z", Zone}} {
		if rest, ok := strings.CutPrefix(text, p.prefix); ok {
			n, err := strconv.ParseUint(strings.TrimPrefix(rest, p.letter), 10, 16)
			if err != nil {
				return Selector{}, fmt.Errorf("%q: expected a number after %q", text, p.prefix)
			}
			return Selector{Kind: p.role, N: int(n)}, nil
		}
	}
	if name, ok := strings.CutPrefix(text, "mon."); ok && name != "" {
		return Selector{Kind: OneMon, Name: name}, nil
	}
	if t, ok := parseMembers(text); ok {
		return t, parsePGName(t.Name)
	}
	var forms []string
	for _, r := range SelectorKinds {
		forms = append(forms, string(r))
	}
	return Selector{}, fmt.Errorf("%q: expected one of: %s", text, strings.Join(forms, ", "))
}

// parseMembers parses the selectors that name a placement group.
func parseMembers(text string) (Selector, bool) {
	if pg, ok := strings.CutPrefix(text, "pg "); ok {
		return Selector{Kind: PG, Name: pg}, true
	}
	who, pg, ok := strings.Cut(text, " of pg ")
	if !ok {
		return Selector{}, false
	}
	who = strings.TrimPrefix(who, "the ")
	switch {
	case who == "primary":
		return Selector{Kind: Primary, Name: pg}, true
	case who == "replicas":
		return Selector{Kind: Replicas, Name: pg}, true
	}
	n := slices.Index(numberWords, who)
	if n < 0 {
		n, _ = strconv.Atoi(who)
	}
	return Selector{Kind: Members, N: n, Name: pg}, n > 0
}

// parsePGName checks the syntax of a PG id: the pool id, a dot, and the PG number in hexadecimal.
func parsePGName(id string) error {
	pool, seed, ok := strings.Cut(id, ".")
	_, err := strconv.ParseUint(pool, 10, 31)
	_, err2 := strconv.ParseUint(seed, 16, 32)
	if !ok || err != nil || err2 != nil {
		return fmt.Errorf("pg %q: expected an id such as 1.0: the pool's number, a dot, and the placement group's number in hexadecimal", id)
	}
	return nil
}

// String returns the form that ParseSelector parses.
func (t Selector) String() string {
	switch t.Kind {
	case OneOSD:
		return "osd." + strconv.Itoa(t.N)
	case OneMon:
		return "mon." + t.Name
	case Host:
		return "host h" + strconv.Itoa(t.N)
	case Rack:
		return "rack r" + strconv.Itoa(t.N)
	case Zone:
		return "zone " + ZoneName(t.N)
	case Primary:
		return "primary of pg " + t.Name
	case Replicas:
		return "replicas of pg " + t.Name
	case Members:
		if t.N < len(numberWords) {
			return numberWords[t.N] + " of pg " + t.Name
		}
		return strconv.Itoa(t.N) + " of pg " + t.Name
	case PG:
		return "pg " + t.Name
	}
	return string(t.Kind)
}

// Selectors is a list of selectors, written in a file as a YAML list or separated by commas.
type Selectors []Selector

// Has reports whether any selector is of the given kind.
func (ts Selectors) Has(kind SelectorKind) bool {
	return slices.ContainsFunc(ts, func(t Selector) bool { return t.Kind == kind })
}

// UnmarshalText parses comma-separated selectors and appends them.
func (ts *Selectors) UnmarshalText(text []byte) error {
	for one := range strings.SplitSeq(string(text), ",") {
		t, err := ParseSelector(one)
		if err != nil {
			return err
		}
		*ts = append(*ts, t)
	}
	return nil
}

// MarshalText returns the form that UnmarshalText parses.
func (ts Selectors) MarshalText() ([]byte, error) { return []byte(ts.String()), nil }

// String returns the selectors separated by commas.
func (ts Selectors) String() string {
	var all []string
	for _, t := range ts {
		all = append(all, t.String())
	}
	return strings.Join(all, ", ")
}
