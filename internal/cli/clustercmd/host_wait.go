package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/shortpool"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func hostWaitCommand(a *app.App) *cobra.Command {
	run := func(cmd *cobra.Command, hosts []string) error {
		return a.WithCluster(cmd, func(_ context.Context, c app.Commander) error {
			j := &arrival{a: a, cmd: cmd, c: c, hosts: hosts, started: time.Now(), lastChange: time.Now()}
			return j.wait(cmd.Context())
		})
	}
	cmd := cmdline.Verb("wait HOST...", "Follow the data that moves to a new host, and say how much moved", cmdline.AtLeastOneArg("HOST"), run)
	cmd.Long = cmd.Short + `.

The command changes nothing. It waits up to --timeout for the host to appear, and then until all PGs
are clean and the balancer has finished. If the balancer is blocked, the command ends and says why.
HOST may also be a single OSD, such as osd.7.

The amount is the current size of the replicas that have changed their OSD since the host's newest OSDs
joined. The least possible is what any algorithm would have to move to fill the OSDs in the same
proportions.`
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}

// settleTime is how long nothing may happen before a host counts as joined. Its OSDs start one after the other, and the
// PGs' states take a moment to reach the monitors.
const settleTime = 3 * time.Second

// balancerPatience is how long the command waits for a balancer while no data moves. It spans several rounds.
const balancerPatience = 30 * time.Second

// arrival follows hosts that are joining.
type arrival struct {
	a     *app.App
	cmd   *cobra.Command
	c     app.Commander
	hosts []string
	osds  []osdmap.OSDID // of the hosts, in the newest map
	m     *osdmap.Map    // the newest map

	before   *osdmap.Map // from before the newest OSDs joined; nil if unknown
	balancer *status.Balancer

	started    time.Time
	lastChange time.Time // when an OSD was last seen to arrive, or a PG to be unclean
	lastMove   time.Time // when the map was last seen to change, or data to move
}

func (j *arrival) wait(ctx context.Context) error {
	err := followProgress(ctx, j.a, j.name(), j.poll)
	if ctx.Err() != nil {
		return cmdline.WithAdvice(errors.New("interrupted"), "that has stopped only the waiting; repeat the command to follow the data")
	}
	if err != nil {
		return err
	}
	o := hostOutcome{OSDs: j.osds, Moved: tryMovedSince(ctx, j.a, j.c, j.findBefore)}
	o.Done = j.whatJoined() + ", and all PGs are clean"
	ctx, cancel := j.a.WithTimeout(ctx)
	defer cancel()
	if o.Balance, err = measureEvenness(ctx, j.c, j.balancer); err != nil {
		j.a.Warn("cannot tell how even the OSDs are: %v", err)
	}
	if drained := j.drained(j.osds); len(drained) > 0 {
		j.a.Warn("no data goes to the drained %s; to undo that: %s", osdsText(drained), undoDrain(ctx, j.c, drained))
	}
	return o.print(j.a)
}

func (j *arrival) name() string { return strings.Join(j.hosts, ", ") }

// findBefore returns the oldest of the maps from before each host's last join.
func (j *arrival) findBefore(ctx context.Context) (*osdmap.Map, error) {
	var joins []*lastJoin
	for _, host := range j.hosts {
		osds, err := app.SelectOSDs(j.cmd, j.m, []string{host})
		if err != nil {
			return nil, err
		}
		joins = append(joins, &lastJoin{osds: osds})
	}
	err := eachRecentMap(ctx, j.c, func(m *osdmap.Map) {
		for _, join := range joins {
			join.visit(m)
		}
	})
	if err != nil {
		return nil, err
	}
	for _, join := range joins {
		if join.before != nil && (j.before == nil || join.before.Epoch() < j.before.Epoch()) {
			j.before = join.before
		}
	}
	if j.before == nil {
		return nil, errNoHistory
	}
	return j.before, nil
}

// whatJoined tells a new host from new OSDs in an old one.
func (j *arrival) whatJoined() string {
	takers := dataTakers(j.m, j.osds)
	if j.before != nil {
		old := dataTakers(j.before, takers)
		added := slices.DeleteFunc(slices.Clone(takers), func(id osdmap.OSDID) bool { return slices.Contains(old, id) })
		if len(old) > 0 && len(added) > 0 {
			return fmt.Sprintf("%s has gained %s", j.name(), osdsText(added))
		}
	}
	return fmt.Sprintf("%s has joined with %s", j.name(), render.Plural(len(takers), "OSD"))
}

// drained returns those of the OSDs that have been up, but have no CRUSH weight.
func (j *arrival) drained(osds []osdmap.OSDID) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(osds), func(id osdmap.OSDID) bool {
		o, _ := j.m.OSD(id)
		return o.GID == 0 || hasWeight(j.m, id)
	})
}

func (j *arrival) poll(ctx context.Context, _ bool) (isDone bool, progress string, err error) {
	ctx, cancel := j.a.WithTimeout(ctx)
	defer cancel()
	progress, err = j.remaining(ctx)
	if progress != "" || err != nil {
		j.lastChange = time.Now()
	}
	return time.Since(j.lastChange) >= settleTime, progress, err
}

// remaining describes what has yet to happen, or returns "".
func (j *arrival) remaining(ctx context.Context) (string, error) {
	m, err := j.c.Map(ctx)
	if err != nil {
		return "", err
	}
	if j.m == nil || j.m.Epoch() != m.Epoch() {
		j.m, j.lastMove = m, time.Now()
	}
	osds, err := app.SelectOSDs(j.cmd, m, j.hosts)
	switch {
	case err != nil && time.Since(j.started) < j.a.Timeout:
		return "waiting for its first OSD", nil
	case err != nil:
		return "", j.explainAbsence(ctx, err)
	case !takesData(m, osds):
		return j.whyNoData(ctx, osds)
	case !slices.Equal(osds, j.osds):
		j.osds = osds
		return "joining with " + osdsText(osds), nil
	}
	s, err := app.Ask[status.Status](ctx, j.c, "status", nil)
	if err != nil {
		return "", err
	}
	j.balancer, err = app.Ask[status.Balancer](ctx, j.c, "balancer status", nil)
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(s.Moving, func(m status.Moving) bool { return m.Rate > 0 }) {
		j.lastMove = time.Now()
	}
	isStill := time.Since(j.lastMove) >= balancerPatience
	isBlocked := isBalancing(j.balancer) && j.balancer.Blocked
	// The balancer is also blocked whenever its own moves make PGs peer, which the status does not count as unclean.
	isPaused := isBlocked && m.Flags()&(osdmap.FlagNoRebalance|osdmap.FlagNoBackfill|osdmap.FlagNoRecover) != 0
	down := slices.DeleteFunc(dataTakers(m, osds), m.IsUp)
	outside := j.checkDomains(m, osds)
	switch unsettled := unsettledPGs(&s.PGs); {
	case unsettled > 0 && outside != nil && time.Since(j.started) >= settleTime:
		return "", outside
	case unsettled > 0 && isBlocked && isStill:
		err := fmt.Errorf("%s: no data is moving, with %s to go, and the balancer %s",
			verbOf(j.cmd), render.Plural(unsettled, "PG"), render.OneLine(j.balancer.Reason))
		return "", cmdline.WithAdvice(err, "see zeph health detail, and then repeat the command")
	case unsettled > 0:
		return withRate(render.Plural(unsettled, "PG")+" to go", s), nil
	case len(down)+len(s.OSDs.Joining) > 0:
		return "waiting for " + osdsText(append(down, s.OSDs.Joining...)) + " to come up", nil
	case isBalancing(j.balancer) && !isPaused && !isStill:
		return "the balancer is evening out the OSDs", nil
	}
	return "", nil
}

// checkDomains returns an error if a pool's rule cannot use the OSDs, because they are in none of its failure domains.
// The PGs for which CRUSH draws them never become clean.
func (j *arrival) checkDomains(m *osdmap.Map, osds []osdmap.OSDID) error {
	for pool := range m.Pools() {
		for _, o := range shortpool.Outsiders(m, &pool) {
			if slices.ContainsFunc(o.OSDs, func(id osdmap.OSDID) bool { return slices.Contains(osds, id) }) {
				err := fmt.Errorf("%s: %v, so the rule of pool %s cannot use it", verbOf(j.cmd), o, render.Plain(pool.Name))
				return cmdline.WithAdvice(err, "put it into its %s, and then repeat the command: %s", o.Domain, o.Command())
			}
		}
	}
	return nil
}

// whyNoData is like remaining, for hosts whose OSDs are all drained or out. It allows a moment for a new OSD to appear,
// and the whole timeout for one that is down, because that may be marked in when it boots.
func (j *arrival) whyNoData(ctx context.Context, osds []osdmap.OSDID) (string, error) {
	drained, waited := j.drained(osds), time.Since(j.started)
	out := slices.DeleteFunc(slices.Clone(osds), func(id osdmap.OSDID) bool { return slices.Contains(drained, id) })
	down := slices.DeleteFunc(slices.Clone(out), j.m.IsUp)
	because := func(why string) error {
		return fmt.Errorf("%s: %s gets no data, because it is %s", verbOf(j.cmd), j.name(), why)
	}
	switch {
	case waited < min(settleTime, j.a.Timeout):
		return "gets no data", nil
	case len(out) == 0:
		return "", cmdline.WithAdvice(because("drained"), "to undo the drain: %s", undoDrain(ctx, j.c, drained))
	case len(down) == 0:
		return "", cmdline.WithAdvice(because("marked out"),
			"to mark it in: zeph osd in %s", strings.Join(app.Numbers(out), " "))
	case waited < j.a.Timeout:
		return "waiting for " + osdsText(down) + " to come up", nil
	}
	return "", cmdline.WithAdvice(because("down and out"), "start %s, or read the logs", osdsText(down))
}

// unsettledPGs counts the PGs that are not known to be clean on the OSDs where they belong.
func unsettledPGs(p *status.PGCounts) int {
	n := p.Total
	for _, s := range p.States {
		if words := strings.Split(s.State, "+"); slices.Contains(words, "clean") && !slices.Contains(words, "remapped") {
			n -= s.Count
		}
	}
	return n
}
