//go:build !windows

package labcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/clustercmd"
	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/pkg/osdmap"
)

func labReplaceCommand(a *app.App, f *labFlags) *cobra.Command {
	var yes, force bool
	cmd := cmdline.Verb("replace OSD... --yes", "Restart OSDs on empty disks, unless that would lose data", cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		l, err := f.open()
		if err != nil {
			return err
		}
		names, err := selectDaemons(cmd, l, f.osdNames, args)
		if err != nil {
			return err
		}
		if err := cmdline.RequireYes(cmd, yes, "this would erase the data directory of %s", strings.Join(names, ", ")); err != nil {
			return err
		}
		a.OnInterrupt("finishing the replacement", "may leave an OSD stopped or half erased, until you repeat the command")
		return replaceDisks(cmd, f.appOf(l), l, names, force)
	})
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if that loses data")
	return cmdline.AddYes(cmd, &yes)
}

// replaceDisks stops OSDs and restarts them with empty stores. If the monitors reject the replacement, the OSDs that
// had been running are restarted with their data intact.
func replaceDisks(cmd *cobra.Command, a *app.App, l *lab.Lab, names []string, force bool) error {
	ctx := context.WithoutCancel(cmd.Context()) // an interrupt must not leave an OSD stopped or half erased
	daemons, err := l.List()
	if err != nil {
		return err
	}
	var running []string
	for _, name := range names {
		i := slices.IndexFunc(daemons, func(d lab.Daemon) bool { return d.Name == name })
		if i < 0 {
			return cmdline.WithAdvice(fmt.Errorf("the lab has no %s", name), "to list its daemons: zeph lab ls")
		}
		if appliesTo("stop", daemons[i].State) {
			running = append(running, name)
		}
	}
	each := func(names []string, do func(context.Context, string) error) (err error) {
		for _, name := range names {
			err = errors.Join(err, do(ctx, name))
		}
		return err
	}
	ids, _ := cmdline.OSDNumbers(names) // the lab's OSDs have valid names
	if err = each(running, l.Stop); err == nil {
		err = awaitDown(cmd, a, names)
	}
	if err == nil {
		err = clustercmd.ReplaceOSDs(a, cmd, ids, force)
	}
	if err != nil {
		return errors.Join(err, each(running, l.Start))
	}
	if err := errors.Join(each(names, l.Replace), each(names, l.Start)); err != nil {
		return err
	}
	_, err = fmt.Fprintf(a.Stderr, "started on an empty disk: %s\n", strings.Join(names, ", "))
	return err
}

// awaitDown waits until the osdmap shows the named OSDs as down, which takes a moment if they did not shut down
// gracefully.
func awaitDown(cmd *cobra.Command, a *app.App, names []string) error {
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		for {
			m, err := c.Map(ctx)
			if err != nil {
				return err
			}
			if ids, err := app.SelectOSDs(cmd, m, names); err != nil || !slices.ContainsFunc(ids, m.IsUp) {
				return err
			}
			if err := lab.Sleep(ctx, 100*time.Millisecond); err != nil {
				return fmt.Errorf("wait until %s is marked down: %w", strings.Join(names, ", "), err)
			}
		}
	})
}

func labRemoveCommand(a *app.App, f *labFlags) *cobra.Command {
	var yes bool
	remove := func(l *lab.Lab, ctx context.Context, name string) error {
		limited, cancel := a.WithTimeout(ctx)
		defer cancel()
		c, err := f.appOf(l).Dial(limited)
		if err != nil {
			return err
		}
		defer c.Close()
		m, err := c.Map(limited)
		if err != nil {
			return err
		}
		if id, _ := m.Crush().Select(name); m.Exists(osdmap.OSDID(id)) {
			return cmdline.WithAdvice(fmt.Errorf("%s is still part of the cluster", name), "remove it first: zeph host rm %s --yes", name)
		}
		return l.RemoveOSD(ctx, name)
	}
	cmd := labDaemonCommand(a, f, "rm OSD", "Delete OSDs that have been removed from the cluster, so that the lab no longer starts them", "is deleted", f.osdNames, remove)
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cmdline.RequireYes(cmd, yes, "this would erase the data of %s", strings.Join(args, ", ")); err != nil {
			return err
		}
		return run(cmd, args)
	}
	return cmdline.AddYes(cmd, &yes)
}
