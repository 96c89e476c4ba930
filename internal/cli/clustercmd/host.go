package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func hostCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Group("host", "Follow a new host, drain and remove hosts, or put them into maintenance",
		cmdline.Group("maintenance", "Keep a host's OSDs in while the host is down",
			maintenanceCommand(a, "enter", "Check that a host can stop, and set noout for it alone", "set noout even if stopping the host would block clients", true),
			maintenanceCommand(a, "exit", "Check that a host's OSDs are up again, and unset its noout", "unset noout even if OSDs are still down", false),
		),
		hostWaitCommand(a),
		hostDrainCommand(a),
		hostRemoveCommand(a),
	)
	cmd.Long = cmd.Short + ".\n\nHOST may also be a rack or any other CRUSH bucket. To add a host, run zeph-osd add on it.\n" +
		"Under Docker Compose, this adds the spare host h4: docker compose --profile h4 up -d"
	return cmd
}

// maintenanceCommand returns the command that puts hosts into maintenance mode or takes them out of it.
func maintenanceCommand(a *app.App, name, short, forced string, enter bool) *cobra.Command {
	var force bool
	cmd := cmdline.Verb(name+" HOST...", short, cmdline.AtLeastOneArg("HOST"), func(cmd *cobra.Command, hosts []string) error {
		if !force {
			check := checkHostsAreBack
			if enter {
				check = checkHostsCanStop
			}
			if err := a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error { return check(ctx, cmd, c, hosts) }); err != nil {
				return err
			}
		}
		return changeGroupFlag(a, cmd, "noout", hosts, enter)
	})
	cmd.Flags().BoolVar(&force, "force", false, forced)
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}

// changeGroupFlag sets or unsets a flag on individual OSDs and CRUSH buckets.
func changeGroupFlag(a *app.App, cmd *cobra.Command, flag string, who []string, on bool) error {
	verb := "unset"
	if on {
		verb = "set"
	}
	return a.RunChange(cmd, "osd "+verb+"-group", app.Arguments{"flags": flag, "who": strings.Join(who, ",")})
}

// checkHostsCanStop returns an error if clients would be blocked while the hosts are down. Hosts that are already in
// maintenance count as down, because they may stop at any moment.
func checkHostsCanStop(ctx context.Context, cmd *cobra.Command, c app.Commander, hosts []string) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	ids, err := app.SelectOSDs(cmd, m, hosts)
	if err != nil {
		return err
	}
	flags, err := app.Ask[status.Flags](ctx, c, "flag ls", nil)
	if err != nil {
		return err
	}
	without, others := strings.Join(hosts, ", "), []osdmap.OSDID{}
	advice := "wait until zeph status shows that all PGs are active+clean, or stop fewer hosts at once"
	for _, g := range flags.Groups {
		more := slices.DeleteFunc(g.OSDs, func(id osdmap.OSDID) bool { return !m.IsUp(id) || slices.Contains(ids, id) })
		if len(more) > 0 {
			without, others = without+" and "+render.Plain(g.Name)+" (already in maintenance)", append(others, more...)
			advice = "end the other maintenance first: zeph host maintenance exit " + render.Plain(g.Name)
		}
	}
	if !slices.ContainsFunc(ids, m.IsUp) {
		return nil // the hosts have already stopped
	}
	r, err := app.Ask[status.OkToStop](ctx, c, "osd ok-to-stop", idsArgument(slices.Concat(ids, others)))
	if err != nil || r.OK {
		return err
	}
	if r.Unavoidable {
		advice = unavoidableAdvice
	} else if len(hosts) == 1 {
		advice = cmp.Or(blockingRuleAdvice(m, r.Bad, ids), advice)
	}
	why := r.Unknown
	if why == "" {
		why = fmt.Sprintf("%s would stop serving without %s; pg %s: %s", render.Plural(len(r.Bad), "PG"), without, r.Bad[0].PG, r.Bad[0].Why)
	}
	return cmdline.WithAdvice(fmt.Errorf("%s: %s", verbOf(cmd), why), "%s; to accept the outage, add --force", advice)
}

// checkHostsAreBack returns an error if any OSD on the hosts is down but still marked in, because that OSD would be
// marked out as soon as maintenance ends.
func checkHostsAreBack(ctx context.Context, cmd *cobra.Command, c app.Commander, hosts []string) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	var down []osdmap.OSDID
	for _, host := range hosts {
		// ignore the error: an empty or removed host may still be in maintenance
		ids, _ := app.SelectOSDs(cmd, m, []string{host})
		down = append(down, slices.DeleteFunc(ids, func(id osdmap.OSDID) bool { return m.IsUp(id) || !m.IsIn(id) })...)
	}
	if len(down) == 0 {
		return nil
	}
	err = fmt.Errorf("%s: still down: %s", verbOf(cmd), osdsText(down))
	return cmdline.WithAdvice(err, "start them first, or add --force to let the cluster mark them out and rebuild their data elsewhere")
}

// idsArgument returns the argument that names OSDs in a monitor command.
func idsArgument(ids []osdmap.OSDID) app.Arguments {
	return app.Arguments{"ids": strings.Join(app.Numbers(ids), ",")}
}
