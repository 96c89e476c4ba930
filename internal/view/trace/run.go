//go:build !js

package trace

import (
	"cmp"
	"context"
	"slices"

	"zeph/pkg/client"
)

// Options configures Run.
type Options struct {
	client.TraceOptions
	// Tries is the number of times to run the operation; 0 means once. Run returns the trace with the median latency,
	// since the first try is slower if it has to open connections between OSDs.
	Tries int
}

// Run executes an operation and returns its latency breakdown.
func Run(ctx context.Context, p client.Pool, name string, opt Options) (*Trace, error) {
	var all []*Trace
	var tries []int64
	for range max(1, opt.Tries) {
		t, err := p.Trace(ctx, name, opt.TraceOptions)
		if err != nil {
			return nil, err
		}
		one := newTrace(name, opt.Read, t)
		one.Piece = opt.Piece
		all, tries = append(all, one), append(tries, one.TotalUS)
	}
	slices.SortStableFunc(all, func(a, b *Trace) int { return cmp.Compare(a.TotalUS, b.TotalUS) })
	median := all[len(all)/2]
	if len(all) > 1 {
		median.TriesUS, median.Worst = tries, all[len(all)-1].Text
	}
	return median, nil
}

func newTrace(name string, read bool, c *client.Traced) *Trace {
	t := FromTimings(name, read, &Timings{
		PG: c.PG, Epoch: c.Epoch, Acting: c.Acting, Left: c.Left, Total: c.Total, Took: c.Took, Sends: c.Sends, Primary: c.Primary,
	})
	t.Pieces, t.TimeMS = c.Pieces, c.Began.UnixMilli()
	if !read {
		t.Probe = c.Object
	}
	return t
}
