package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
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
are clean. HOST may also be a single OSD, such as osd.7.

The amount is the current size of the replicas that have changed their OSD since the host joined. The
least possible is what any algorithm would have to move to fill the OSDs in the same proportions.`
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}

// settleTime is how long nothing may happen before a host counts as joined. Its OSDs start one after the other, and the
// PGs' states take a moment to reach the monitors.
const settleTime = 3 * time.Second

// arrival follows hosts that are joining.
type arrival struct {
	a     *app.App
	cmd   *cobra.Command
	c     app.Commander
	hosts []string
	osds  []osdmap.OSDID // of the hosts, in the newest map

	started    time.Time
	lastChange time.Time // when an OSD was last seen to arrive, or a PG to be unclean
}

func (j *arrival) wait(ctx context.Context) error {
	name := strings.Join(j.hosts, ", ")
	err := followProgress(ctx, j.a, name, j.poll)
	if ctx.Err() != nil {
		return cmdline.WithAdvice(errors.New("interrupted"), "the data keeps moving; repeat the command to follow it")
	}
	if err != nil {
		return err
	}
	moved := tryMovedSince(ctx, j.a, j.c, func(m *osdmap.Map) bool { return !takesData(m, j.osds) })
	done := fmt.Sprintf("%s has joined with %s, and all PGs are clean", name, render.Plural(len(j.osds), "OSD"))
	return hostOutcome{done, j.osds, moved}.print(j.a)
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
	osds, err := app.SelectOSDs(j.cmd, m, j.hosts)
	if err == nil && !takesData(m, osds) {
		err = fmt.Errorf("%s: %s gets no data, because it is drained or marked out", verbOf(j.cmd), strings.Join(j.hosts, ", "))
	}
	switch {
	case err != nil && time.Since(j.started) < j.a.Timeout:
		return "waiting for its first OSD", nil
	case err != nil:
		return "", cmdline.WithAdvice(err, "zeph osd tree lists the hosts; if one is missing, read the logs of its OSDs")
	case !slices.Equal(osds, j.osds):
		j.osds = osds
		return "joining with " + osdsText(osds), nil
	}
	s, err := app.Ask[status.Status](ctx, j.c, "status", nil)
	if err != nil {
		return "", err
	}
	down := slices.DeleteFunc(slices.Clone(osds), m.IsUp)
	switch unsettled := unsettledPGs(&s.PGs); {
	case unsettled > 0:
		return withRate(render.Plural(unsettled, "PG")+" to go", s), nil
	case len(down)+len(s.OSDs.Joining) > 0:
		return "waiting for " + osdsText(append(down, s.OSDs.Joining...)) + " to come up", nil
	}
	return "", nil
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
