package mon

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// refusals limits the lines about refused requests. In each period, a sender with a key gets a few for each reason. All senders
// without a known key share a few, because they can invent names and keys. The last line of a period counts the requests that
// have none. If there are any, the next period is longer, so that a program that never gives up does not fill the log.
type refusals map[string]*refusal

type refusal struct {
	line  wire.LogLine // the first one that was left out
	ends  time.Duration
	lasts time.Duration
	lines int
	more  uint64 // refused requests without a line
}

const (
	refusalPeriod = 10 * time.Second // the first one; the next is twice as long
	maxPeriod     = 10 * time.Minute
	refusalLines  = 5 // in each period, with the one that counts the rest
)

// add returns the lines about refused requests. count is how many requests line stands for.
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

// end returns the lines that count the rest of the periods that have ended.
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
	slices.SortFunc(lines, func(a, b wire.LogLine) int { return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.Text, b.Text)) })
	return lines
}
