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
	"zeph/internal/cli/whatif"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func hostDrainCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("drain HOST...", "Move all data off a host, and wait until it is safe to remove", cmdline.AtLeastOneArg("HOST"), func(cmd *cobra.Command, hosts []string) error {
		return withDrain(a, cmd, hosts, func(ctx context.Context, d *drain) error {
			if dry, _ := cmd.Flags().GetBool("dry-run"); dry {
				return d.dryRun(ctx)
			}
			d.remindOfUndo(ctx)
			if err := d.run(ctx); err != nil {
				return err
			}
			d.measure(ctx)
			if len(d.osds) > 0 && deployment(ctx, d.c) == softstate.Kubernetes {
				return d.done(d.name() + " holds no data; " + chartAdvice(d.osds, d.m.OSDs()))
			}
			return d.done(fmt.Sprintf("%s holds no data; to remove it, stop its OSDs and run: zeph host rm %s --yes", d.name(), strings.Join(hosts, " ")))
		})
	})
	cmd.Long = cmd.Short + `.

The command sets the CRUSH weight of the host's OSDs to 0. They keep serving until their data has
moved. It changes nothing if the other OSDs cannot satisfy the pools' rules or have too little space.
After Ctrl-C the data keeps moving; repeat the command to continue waiting.`
	cmd.ValidArgsFunction = a.CompleteOSDs
	return whatif.AddDryRun(cmd)
}

func hostRemoveCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("rm HOST... --yes", "Drain a host, and remove it and its stopped OSDs from the cluster", cmdline.AtLeastOneArg("HOST"), func(cmd *cobra.Command, hosts []string) error {
		if err := cmdline.RequireYes(cmd, yes, "this would move all data off %s, and then remove it and its OSDs permanently", strings.Join(hosts, ", ")); err != nil {
			return err
		}
		return withDrain(a, cmd, hosts, func(ctx context.Context, d *drain) error {
			startsDrain := takesData(d.m, d.osds)
			if err := d.run(ctx); err != nil {
				return err
			}
			if startsDrain {
				d.measure(ctx)
			}
			if err := d.remove(ctx); err != nil {
				return err
			}
			return d.done(d.name() + " is removed")
		})
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmdline.AddYes(cmd, &yes)
}

// drain moves all data off a set of hosts. The only state that it keeps in the cluster is the CRUSH weights of their
// OSDs, so it can be interrupted and run again.
type drain struct {
	a     *app.App
	cmd   *cobra.Command
	c     app.Commander
	hosts []string       // host names as given on the command line
	m     *osdmap.Map    // the newest map seen
	osds  []osdmap.OSDID // the OSDs of the hosts when the command started
	moved *movement      // nil if unknown
	left  int            // PGs that are still moving between other OSDs
}

// withDrain connects to the cluster, finds the hosts' OSDs, and calls work. The timeout applies to each request, not to
// the drain as a whole.
func withDrain(a *app.App, cmd *cobra.Command, hosts []string, work func(context.Context, *drain) error) error {
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		m, err := app.NewestMap(ctx, c)
		if err != nil {
			return err
		}
		d := &drain{a: a, cmd: cmd, c: c, hosts: hosts, m: m, osds: []osdmap.OSDID{}}
		for _, host := range hosts {
			if item, err := m.Crush().Select(host); err == nil && len(m.Crush().DevicesBelow(item)) == 0 {
				continue // the host has no OSDs, which can happen if an earlier removal was interrupted
			}
			ids, err := app.SelectOSDs(cmd, m, []string{host})
			if err != nil && wasRemoved(ctx, c, m, host) {
				return cmdline.WithAdvice(err, "%s has already been removed", host)
			}
			if err != nil {
				return err
			}
			d.osds = append(d.osds, ids...)
		}
		slices.Sort(d.osds)
		d.osds = slices.Compact(d.osds)
		err = work(cmd.Context(), d)
		if err != nil && cmd.Context().Err() != nil {
			return cmdline.WithAdvice(errors.New("interrupted"), "data that has started to move keeps moving; repeat the command to continue")
		}
		return err
	})
}

func (d *drain) name() string { return strings.Join(d.hosts, ", ") }

func (d *drain) edit() whatif.Edit {
	return whatif.WordsEdit(append([]string{"osd", "drain"}, app.Numbers(d.osds)...)...)
}

func (d *drain) done(text string) error {
	return hostOutcome{Done: text, OSDs: d.osds, Moved: d.moved, StillMoving: d.left}.print(d.a)
}

// measure finds out what the drain has moved, even if an earlier command started it, and what else is still moving.
func (d *drain) measure(ctx context.Context) {
	if len(d.osds) == 0 {
		return
	}
	d.moved = tryMovedSince(ctx, d.a, d.c, func(ctx context.Context) (*osdmap.Map, error) {
		return lastMap(ctx, d.c, func(m *osdmap.Map) bool { return takesData(m, d.osds) })
	})
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	var err error
	if d.left, err = countMoving(ctx, d.c); err != nil {
		d.a.Warn("cannot tell whether other data is still moving: %v", err)
	}
}

// check returns an error if the drain could never finish.
func (d *drain) check(ctx context.Context) error {
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	why, next, err := whatif.DrainObstacle(ctx, d.c, d.m, d.osds)
	if why != "" {
		return cmdline.WithAdvice(fmt.Errorf("%s: without %s, %s", verbOf(d.cmd), d.name(), why), "%s", next)
	}
	return err
}

func (d *drain) dryRun(ctx context.Context) error {
	if len(d.osds) == 0 {
		return d.done(d.name() + " contains no OSDs")
	}
	if err := d.check(ctx); err != nil {
		return err
	}
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	return whatif.DryRun(ctx, d.a, d.c, "osd drain", idsArgument(d.osds), d.edit())
}

// weighted returns those OSDs on the hosts whose CRUSH weight is not yet zero.
func (d *drain) weighted() []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(d.osds), func(id osdmap.OSDID) bool { return !hasWeight(d.m, id) })
}

// remindOfUndo says how to undo a drain that an earlier command has started.
func (d *drain) remindOfUndo(ctx context.Context) {
	if len(d.osds) == 0 || len(d.weighted()) > 0 {
		return
	}
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	fmt.Fprintf(d.a.Stderr, "the drain of %s was started earlier; to undo it: %s\n", d.name(), undoDrain(ctx, d.c, d.osds))
}

// run starts the drain if necessary, and waits until no PG needs the OSDs.
func (d *drain) run(ctx context.Context) error {
	if len(d.osds) == 0 {
		return nil
	}
	if err := d.check(ctx); err != nil {
		return err
	}
	if ids := d.weighted(); len(ids) > 0 {
		if err := whatif.Preview(ctx, d.a, d.c, d.edit()); err != nil && ctx.Err() == nil {
			d.a.Warn("cannot tell what will move: %v", err)
		}
		if _, _, err := d.a.Change(ctx, d.c, "osd drain", idsArgument(ids)); err != nil {
			return err
		}
		fmt.Fprintf(d.a.Stderr, "draining %s; to undo it: %s\n", d.name(), strings.Join(weightCommands(d.m, ids), "; "))
	}
	return d.wait(ctx)
}

// stopGrace is how long to wait for a just-stopped OSD to be marked down.
const stopGrace = 3 * time.Second

// wait reports progress until the OSDs are safe to destroy.
func (d *drain) wait(ctx context.Context) error {
	return followProgress(ctx, d.a, d.name(), d.poll)
}

// poll reports whether the OSDs are safe to destroy. If they are not and report is set, it describes the progress, and
// checks that the drain can still finish.
func (d *drain) poll(ctx context.Context, report bool) (safe bool, progress string, err error) {
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	r, err := app.Ask[status.SafeToDestroy](ctx, d.c, "osd safe-to-destroy", idsArgument(d.osds))
	if err != nil || r.Safe || !report {
		return err == nil && r.Safe, "", err
	}
	if err := d.refreshMap(ctx); err != nil {
		return false, "", err
	}
	if ids := d.weighted(); len(ids) > 0 {
		return false, "", fmt.Errorf("%s: the drain was undone: another command has given %s a CRUSH weight", verbOf(d.cmd), osdsText(ids))
	}
	if err := d.check(ctx); err != nil {
		return false, "", err
	}
	s, err := app.Ask[status.Status](ctx, d.c, "status", nil)
	if err != nil {
		return false, "", err
	}
	return false, drainProgress(r, s), nil
}

func (d *drain) refreshMap(ctx context.Context) error {
	ctx, cancel := d.a.WithTimeout(ctx)
	defer cancel()
	m, err := app.NewestMap(ctx, d.c)
	if err != nil {
		return err
	}
	for _, id := range d.osds { // a drain can take hours, and the id of a purged OSD is used again
		was, _ := d.m.OSD(id)
		if is, _ := m.OSD(id); is.Store != was.Store && !was.Store.IsZero() {
			return fmt.Errorf("%s: another command has removed or replaced %v meanwhile; repeat the command", verbOf(d.cmd), id)
		}
	}
	d.m = m
	return nil
}

// drainProgress describes the remaining work.
func drainProgress(r *status.SafeToDestroy, s *status.Status) string {
	if r.Unknown != "" {
		return r.Unknown
	}
	pgs := slices.DeleteFunc(slices.Clone(r.Bad), func(risk status.PGRisk) bool { return risk.PG == "-" })
	text := render.Plural(len(pgs), "PG") + " to go"
	if len(pgs) == 0 {
		text = r.Bad[0].Why
	}
	return withRate(text, s)
}

// remove purges the drained OSDs and removes their buckets. The OSDs must have stopped.
func (d *drain) remove(ctx context.Context) error {
	for end := time.Now().Add(stopGrace); ; pause(ctx, progressPoll) {
		if err := d.refreshMap(ctx); err != nil {
			return err
		}
		up := slices.DeleteFunc(slices.Clone(d.osds), func(id osdmap.OSDID) bool { return !d.m.IsUp(id) })
		if len(up) == 0 {
			break
		}
		if time.Now().After(end) {
			err := fmt.Errorf("%s: %s holds no data, but cannot be removed while its OSDs are running", verbOf(d.cmd), d.name())
			return cmdline.WithAdvice(err, "%s", d.stopAdvice(ctx, up))
		}
	}
	if len(d.osds) > 0 {
		if err := d.retire(ctx); err != nil {
			return err
		}
	}
	var buckets []string
	for _, host := range d.hosts {
		item, _ := d.m.Crush().Select(host) // ignore the error: an unknown host has no buckets to remove
		buckets = appendBuckets(buckets, d.m.Crush(), item)
	}
	for _, name := range buckets {
		if _, _, err := d.a.Change(ctx, d.c, "crush rm", app.Arguments{"name": name}); err != nil {
			return cmdline.WithAdvice(err, "the OSDs are already removed; to finish, remove what zeph osd tree "+
				"still shows of %s with zeph crush rm", d.name())
		}
	}
	return nil
}

// retireAttempts is how often the removal is tried. The balancer can make a PG peer between the check and the command.
const retireAttempts = 3

// retire removes the stopped OSDs from the map.
func (d *drain) retire(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		// Wait again, because now that the OSDs are down, the monitors also require all PGs to be complete.
		if err := d.wait(ctx); err != nil {
			return err
		}
		if err := d.refreshMap(ctx); err != nil {
			return err
		}
		args := idsArgument(d.osds).With("yes", "true")
		_, _, err := d.a.Change(ctx, d.c, "osd retire", args)
		if !errors.Is(err, wire.Denied) || attempt == retireAttempts {
			return err
		}
	}
}

// appendBuckets appends the names of a bucket and its descendant buckets, innermost first, skipping any that are
// already in names.
func appendBuckets(names []string, m *crush.Map, item crush.ItemID) []string {
	b, ok := m.Bucket(item)
	if !ok || slices.Contains(names, b.Name) {
		return names
	}
	for _, it := range b.Items {
		names = appendBuckets(names, m, it.ID)
	}
	return append(names, b.Name)
}

// pause waits for a duration, or until ctx is done.
func pause(ctx context.Context, long time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(long):
	}
}
