package mon

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/wire"
)

// refusals rate-limits log lines about rejected requests. In each period, an authenticated sender is allowed a few
// lines per rejection reason. All senders without a known key share one limit, because they could otherwise evade it by
// making up names and keys. If any lines were suppressed, a summary line reports how many and the next period is
// longer, so that a client that retries forever cannot flood the log.
type refusals map[string]*refusal

type refusal struct {
	line  wire.LogLine // first suppressed line
	ends  time.Duration
	lasts time.Duration
	lines int
	more  uint64 // number of suppressed requests
}

const (
	refusalPeriod = 10 * time.Second // length of the first rate-limiting period; doubles up to maxPeriod
	maxPeriod     = 10 * time.Minute
	refusalLines  = 5 // lines per period, including the summary
)

// add applies the rate limit to a log line that represents count rejected requests, and returns the lines to log, if
// any.
func (r refusals) add(now time.Duration, line wire.LogLine, count uint64) []wire.LogLine {
	key := line.Who + "\n" + line.Login + "\n" + line.Text
	if line.Proof == proofNone || line.Proof == proofUnknown {
		key = ""
	}
	one := r[key]
	if one == nil {
		one = &refusal{ends: now + refusalPeriod, lasts: refusalPeriod}
		r[key] = one
	}
	if one.lines < refusalLines-1 {
		one.lines++
		if count > 1 {
			line.Text += " (" + units.CountText(int(count), "request") + ")"
		}
		return []wire.LogLine{line}
	}
	if one.more == 0 {
		one.line = line
	}
	one.more += count
	return nil
}

// end returns the summary lines for the periods that have elapsed.
func (r refusals) end(now time.Duration) []wire.LogLine {
	var lines []wire.LogLine
	for key, one := range r {
		if now < one.ends {
			continue
		}
		if one.more == 0 {
			delete(r, key)
			continue
		}
		longer := min(2*one.lasts, maxPeriod)
		r[key] = &refusal{ends: now + longer, lasts: longer}
		l := one.line
		if key == "" {
			l.Who, l.Text = "client.?", "refused: requests without a known key, under any name"
		}
		l.Text += " (" + units.CountText(int(one.more), "more request") + ")"
		lines = append(lines, l)
	}
	slices.SortStableFunc(lines, func(a, b wire.LogLine) int {
		return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.Text, b.Text))
	})
	return lines
}
