package mon

import (
	"fmt"
	"strconv"
	"strings"

	"zeph/internal/core/mon/softstate"
)

var s3Commands = map[string]command{
	// It is a query because it changes only soft state, and because gateways have only the caps to read.
	"s3 clock": {args: "host skew_ms", query: parseGatewayClock, answered: noteGatewayClock, isPolled: true},
}

// skewBits limits a reported skew to a range that is ample, and safe to negate.
const skewBits = 53

// parseGatewayClock checks an S3 gateway's report of its clock, and returns the skew.
func parseGatewayClock(_ *view, a args) (any, error) {
	host := a.text("host")
	if len(host) > maxHostName || strings.ContainsFunc(host, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return nil, fmt.Errorf("host: expected at most %d bytes of printable text", maxHostName)
	}
	skew, err := strconv.ParseInt(a.text("skew_ms"), 10, skewBits)
	if err != nil {
		return nil, fmt.Errorf("skew_ms %q: expected milliseconds, or 0 to withdraw a report", a.text("skew_ms"))
	}
	return skew, nil
}

func noteGatewayClock(l *leader, a args, skew any) {
	report := softstate.GatewayClock{By: a.from.key.GID, Name: a.from.name(), Host: a.text("host"), SkewMS: skew.(int64)}
	l.soft.NoteGatewayClock(l.c.now, report)
}
