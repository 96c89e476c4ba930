// Package shortpool explains in a few words that a pool has more replicas or shards than the cluster has failure
// domains.
//
// The monitors describe this in terms of the CRUSH rule, which suits every rule but buries the usual case. This package
// recognizes that case in their text, so it also works with the monitors of earlier releases.
package shortpool

import (
	"fmt"
	"regexp"
	"strconv"

	"zeph/pkg/units"
)

// Shortage is a pool that needs one failure domain for each replica or shard, and has too few.
type Shortage struct {
	Pool       string
	Domain     string // such as host
	Needs, Has int
	Erasure    bool
	Spread     string // see SpreadCommand
}

const cause = `: root \S+ has (?P<has>\d+) usable (?P<domain>\S+?)s?(;|$| \(and )`

// forms matches the summary of POOL_TOO_FEW_PLACES, and the reply to "pool create".
var forms = []*regexp.Regexp{
	regexp.MustCompile(`^pool (?P<pool>\S+) needs (?P<needs>\d+) (?P<of>shards|copies), but rule \S+ finds OSDs for only (?P<found>\d+)` + cause),
	regexp.MustCompile(`^pool (?P<pool>\S+) was created: .* finds OSDs for only (?P<found>\d+) of its (?P<needs>\d+) (?P<of>shards|copies)` + cause),
}

// Parse returns the shortage that a monitor's text describes. It returns false for any other text, and if the cause is
// less simple, for example because OSDs are drained or the rule puts several replicas into each domain.
func Parse(text string) (Shortage, bool) {
	for _, form := range forms {
		m := form.FindStringSubmatch(text)
		field := func(name string) string { return m[form.SubexpIndex(name)] }
		if m == nil || field("found") != field("has") {
			continue
		}
		needs, _ := strconv.Atoi(field("needs")) // both are digits
		has, _ := strconv.Atoi(field("has"))
		return Shortage{field("pool"), field("domain"), needs, has, field("of") == "shards", ""}, true
	}
	return Shortage{}, false
}

// String returns a text such as "pool archive needs 6 hosts, has 3".
func (s Shortage) String() string {
	return fmt.Sprintf("pool %s needs %s, has %d", s.Pool, units.CountText(s.Needs, s.Domain), s.Has)
}

// Advice returns the ways to end the shortage.
func (s Shortage) Advice() string {
	add := "add " + units.CountText(s.Needs-s.Has, s.Domain)
	switch {
	case s.Has == 0:
		return add
	case s.Has == 1 && s.Spread != "":
		return fmt.Sprintf("%s, or let replicas share a %s, on different OSDs: %s", add, s.Domain, s.Spread)
	case s.Has == 1 && !s.Erasure: // a size of 1 would turn replication off
		return add
	case !s.Erasure:
		return fmt.Sprintf("%s, or set the pool's size to %d", add, s.Has)
	case s.Has >= 3:
		m := min(2, s.Has-2)
		return fmt.Sprintf("%s, or replace the pool with one that fits, such as k=%d m=%d", add, s.Has-m, m)
	case s.Domain == "OSD":
		return add
	}
	return add + ", or replace the pool with one whose profile has crush-failure-domain=osd"
}
