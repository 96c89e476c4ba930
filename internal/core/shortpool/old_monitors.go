package shortpool

import (
	"regexp"
	"strconv"
)

// oldSummary matches the summary of POOL_TOO_FEW_PLACES from monitors of release 0.8 and older, which send no facts with
// it. Names have no spaces, so they cannot change how it matches.
var oldSummary = regexp.MustCompile(`^pool (?P<pool>\S+) needs (?P<needs>\d+) (?P<of>shards|copies), ` +
	`but rule \S+ finds OSDs for only (?P<found>\d+): root \S+ has (?P<has>\d+) usable (?P<domain>\S+?)s?($| \(and )`)

// ParseOld is like Of, for an old monitor's summary.
func ParseOld(summary string) (Shortage, bool) {
	m := oldSummary.FindStringSubmatch(summary)
	field := func(name string) string { return m[oldSummary.SubexpIndex(name)] }
	if m == nil || field("found") != field("has") {
		return Shortage{}, false
	}
	s := Shortage{Pool: field("pool"), Domain: field("domain"), Erasure: field("of") == "shards"}
	s.Needs, _ = strconv.Atoi(field("needs")) // both are digits
	s.Has, _ = strconv.Atoi(field("has"))
	return s, true
}
