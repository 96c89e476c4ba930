package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/core/raftrecord"
	"zeph/pkg/wire"
)

const (
	// quorumPatience is how long a call waits for the monitors before they are probed. An election takes less.
	quorumPatience = 2 * time.Second
	// probeTimeout is how long a monitor may take to reply to a probe.
	probeTimeout = time.Second
)

// explainMonWait tells OnWaiting if the monitors have no quorum, until the returned function is called.
func (c *Client) explainMonWait(ctx context.Context) (stop func()) {
	if c.cfg.OnWaiting == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var probing sync.WaitGroup
	probing.Go(func() {
		told := ""
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(quorumPatience):
			}
			if why := whyNoQuorum(c.probeMons(ctx)); why != "" && why != told && ctx.Err() == nil {
				told = why
				c.cfg.OnWaiting(why)
			}
		}
	})
	return func() {
		cancel()
		probing.Wait()
	}
}

// monProbe is what one monitor has said about itself.
type monProbe struct {
	name    string
	replies bool
	state   raftrecord.State // zero if the monitor is silent or denies access
}

// probeMons asks each monitor directly, which needs no quorum.
func (c *Client) probeMons(ctx context.Context) []monProbe {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	mons := c.Cluster().Mons
	probes := make([]monProbe, len(mons))
	var all sync.WaitGroup
	for i, m := range mons {
		all.Go(func() {
			answer, err := c.QueryMon(ctx, m.Name, raftrecord.Command, nil)
			rejection, isRejected := errors.AsType[*wire.Error](err)
			probes[i] = monProbe{name: m.Name, replies: err == nil || (isRejected && rejection.Code != wire.Closing)}
			if err == nil {
				_ = json.Unmarshal(answer.JSON, &probes[i].state) // an unreadable record still shows that it runs
			}
		})
	}
	all.Wait()
	return probes
}

// whyNoQuorum explains why the monitors do not serve a call, or returns "" if the probes do not show that.
func whyNoQuorum(probes []monProbe) string {
	var slow []string
	for _, p := range probes {
		if p.state.DiskHung || p.state.SlowCommitMS > 0 {
			slow = append(slow, "mon."+p.name)
		}
	}
	why := whyNoLeader(probes)
	if len(slow) == 0 {
		return why
	}
	return "the disk is slow, hung or full on " + strings.Join(slow, ", ") + "; " + cmp.Or(why, "for details: zeph mon raft")
}

// whyNoLeader explains why the monitors have no leader, or returns "" if the probes do not show that.
func whyNoLeader(probes []monProbe) string {
	var newest raftrecord.State
	for _, p := range probes {
		if p.state.Role == raftrecord.Leader {
			return ""
		}
		if p.state.Last > newest.Last {
			newest = p.state
		}
	}
	var silent []string
	voters := 0
	for _, p := range probes {
		if len(newest.Voters) > 0 && !slices.Contains(newest.Voters, p.name) {
			continue // it was removed after the cluster file was written
		}
		voters++
		if !p.replies {
			silent = append(silent, "mon."+p.name)
		}
	}
	names, all := strings.Join(silent, ", "), max(voters, len(newest.Voters))
	switch {
	case len(silent) == len(probes):
		return "no monitor replies (" + names + "); check that they are running, and that this machine can reach them"
	case 2*(all-len(silent)) <= all:
		return fmt.Sprintf("no reply from %s, and a quorum needs %d of the %d monitors; for details: zeph mon raft",
			names, all/2+1, all)
	case len(newest.Voters) > 0 && newest.Leader == "":
		return "the monitors have not elected a leader yet; for details: zeph mon raft"
	}
	return ""
}
