package serve

import (
	"context"
	"slices"
	"strings"
	"time"

	"zeph/internal/view"
	"zeph/internal/view/raftview"
)

// electionPolls is the number of failed polls, of about monTimeout each, after which an election is overdue.
const electionPolls = 5

// outagePatience is how long a monitor may take to describe itself. It delays each frame and scrape during an outage.
const outagePatience = 500 * time.Millisecond

// outage is what the monitors say about themselves while no leader replies.
type outage struct {
	polls  int      // consecutive polls that have failed
	voters []string // according to the longest log; nil if no monitor has sent its record
	silent []string // the voters that do not reply, such as "mon.a"
}

// noteOutage asks each monitor directly if a poll has failed. A lab's processes do not show which of them still vote.
func (c *collector) noteOutage(ctx context.Context, pollErr error) {
	if pollErr == nil {
		c.outage = outage{}
		return
	}
	c.outage = outage{polls: c.outage.polls + 1}
	c.mu.Lock()
	cluster := c.cluster
	c.mu.Unlock()
	if cluster == nil {
		return
	}
	if raft, err := raftview.Ask(ctx, cluster, outagePatience); err == nil {
		c.outage.note(raft.Mons)
	}
}

func (o *outage) note(mons []raftview.Monitor) {
	var longest uint64
	for _, m := range mons {
		if m.State != nil && m.State.Last > longest {
			longest, o.voters = m.State.Last, slices.Sorted(slices.Values(m.State.Voters))
		}
	}
	for _, m := range mons {
		if m.Contact == raftview.NoReply && slices.Contains(o.voters, m.Name) {
			o.silent = append(o.silent, "mon."+m.Name)
		}
	}
}

// amend names the silent monitors, and withdraws the promise of an election if it is unfounded or overdue.
func (o *outage) amend(v *view.Verdict) {
	if v.Detail == "" && len(o.silent) > 0 {
		v.Detail = "no reply from " + strings.Join(o.silent, ", ")
	}
	hasMajority := 2*len(o.silent) < len(o.voters)
	if v.Next.Level == view.Busy && (!hasMajority || o.polls >= electionPolls) {
		v.Next = view.Answer{Level: view.Unknown, Text: "Not known",
			Detail: "to see why there is no leader: zeph mon raft"}
	}
}
