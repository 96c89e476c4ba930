package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/balancecmd"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/cli/whatif"
	"zeph/internal/core/shortpool"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

func poolCommand(a *app.App) *cobra.Command {
	return cmdline.Group("pool", "Create, change and remove pools",
		app.AddWatch(cmdline.Verb("ls", "List the pools", cmdline.ExactArgs(), app.RunQuery(a, "pool ls", nil, showPools))),
		poolCreateCommand(a),
		poolRemoveCommand(a),
		poolSetCommand(a),
		poolGetCommand(a),
		poolQuotaCommand(a),
		poolRenameCommand(a),
		balancecmd.AutoscaleStatus(a),
	)
}

func poolCreateCommand(a *app.App) *cobra.Command {
	var args struct{ size, minSize, pgNum, rule, autoscale string }
	var yes bool
	cmd := cmdline.Verb("create POOL [erasure [PROFILE]]", "Create a replicated or erasure-coded pool", poolCreateArgs, func(cmd *cobra.Command, given []string) error {
		if args.autoscale == "off" { // the default
			args.autoscale = ""
		}
		isErasure := cmdline.Optional(given, 1) == "erasure"
		poolType := ""
		if isErasure {
			poolType = "erasure"
		}
		return createPool(a, cmd, app.Arguments{
			"name": given[0], "size": args.size, "min_size": args.minSize, "pg_num": args.pgNum, "rule": args.rule,
			"pg_autoscale_mode": args.autoscale, "yes": app.BoolArg(yes && (args.autoscale != "" || isErasure)),
			"type": poolType, "profile": cmdline.Optional(given, 2),
		})
	})
	cmd.Long = `Create a pool. By default it keeps whole replicas of each object.

An erasure pool splits each object into k data shards and adds m parity shards, so it survives the loss of m OSDs with
less space. PROFILE sets k, m and the failure domain; the default is k=2 m=2. The pool needs k+m hosts, so on a
lab with three:

  zeph osd erasure-code-profile set ec21 k=2 m=1
  zeph pool create archive erasure ec21

The first erasure pool opts the cluster into the feature erasure: see zeph features.`
	cmd.Flags().StringVar(&args.size, "size", "", "`number` of replicas of each object (default 3; always k+m in an erasure pool)")
	cmd.Flags().StringVar(&args.minSize, "min-size", "", "`number` of replicas or shards that a PG needs to serve clients (default size - size/2, but 2 for size 2; or k+1)")
	cmd.Flags().StringVar(&args.pgNum, "pg-num", "", "`number` of placement groups (default 32)")
	cmd.Flags().StringVar(&args.rule, "rule", "", "name of the CRUSH `RULE` that places the objects (default replicated_rule, or a new rule from the profile)")
	cmd.Flags().StringVar(&args.autoscale, "autoscale-mode", "", "the pool's pg_autoscale_mode: off, warn or on (default off)")
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that --autoscale-mode on excludes older clients, or that min_size equals k")
	return cmd
}

// createPool creates a pool. If the cluster has too few failure domains for it, that is all that the outcome says,
// because nothing else matters until it is fixed. It is not an error, as the missing hosts may be about to join.
func createPool(a *app.App, cmd *cobra.Command, args app.Arguments) error {
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		raw, text, err := a.Change(cmd.Context(), c, "pool create", args)
		if err != nil {
			return err
		}
		m, err := c.Map(ctx)
		if err != nil {
			return a.PrintDone(raw, text) // the monitor's text says the same in more words
		}
		pool, _ := m.PoolNamed(args["name"])
		if short, ok := shortpool.Of(m, &pool); ok {
			effect := "its PGs are undersized"
			if short.Has < int(pool.MinSize) {
				effect = "it cannot serve clients"
			}
			text = fmt.Sprintf("%v\n  it was created, but %s: %s\n  to remove it: zeph pool rm %s %[4]s --yes",
				short, effect, short.Advice(), render.Quoted(short.Pool))
		}
		return a.PrintDone(raw, text)
	})
}

func poolCreateArgs(cmd *cobra.Command, args []string) error {
	switch cmdline.Optional(args, 1) {
	case "erasure":
		return cmdline.ArgRange(1, "POOL", "TYPE", "PROFILE")(cmd, args)
	case "replicated":
		return cmdline.ArgRange(1, "POOL", "TYPE")(cmd, args)
	}
	return cmdline.ExactArgs("POOL")(cmd, args)
}

// poolRemoveCommand returns the pool removal command, which requires the pool's name twice to prevent accidents.
func poolRemoveCommand(a *app.App) *cobra.Command {
	var yes, force bool
	cmd := cmdline.Verb("rm POOL POOL --yes", "Remove a pool and all of its objects; type its name twice", cmdline.ArgRange(1, "POOL", "POOL"), func(cmd *cobra.Command, args []string) error {
		typedTwice := len(args) == 2 && args[0] == args[1]
		if !typedTwice || !yes {
			previewS3Removal(cmd.Context(), a, args[0])
		}
		if !typedTwice {
			return cmdline.WithAdvice(fmt.Errorf("pool rm: refused: pool %s and all its objects would be removed", render.Plain(args[0])),
				"to confirm, type its name twice and add --yes: zeph pool rm %s %s --yes", shell.Quote(args[0]), shell.Quote(args[0]))
		}
		if err := cmdline.RequireYes(cmd, yes, "pool %s and all its objects would be removed", args[0]); err != nil {
			return err
		}
		return a.WithCluster(cmd, func(_ context.Context, c app.Commander) error {
			if !force {
				if err := checkS3Removal(cmd.Context(), c, args[0]); err != nil {
					return err
				}
			}
			remove := app.Arguments{"name": args[0], "name2": args[1], "yes": "true"}
			raw, text, err := a.Change(cmd.Context(), c, "pool rm", remove)
			if err != nil {
				return err
			}
			return a.PrintDone(raw, text)
		})
	})
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if the pool holds the data of S3 buckets, or if that is unknown")
	cmd.ValidArgsFunction = a.CompletePools
	return cmdline.AddYes(cmd, &yes)
}

func poolSetCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("set POOL NAME VALUE", "Change a property of a pool, such as its size", cmdline.ExactArgs("POOL", "NAME", "VALUE"),
		func(cmd *cobra.Command, args []string) error {
			edit := whatif.NoMove
			if slices.Contains([]string{"size", "rule", "crush_rule", "pg_num", "pgp_num"}, args[1]) {
				edit = whatif.WordsEdit
			}
			e := edit("pool", "set", args[0], args[1], args[2])
			e.Staged = slices.Contains([]string{"pg_num", "pgp_num", "pg_autoscale_mode"}, args[1])
			set := app.Arguments{"name": args[0], "key": args[1], "value": args[2]}
			return whatif.RunChange(a, cmd, "pool set", set, e)
		})
	cmd.Long = `Change a property of a pool. NAME is one of:

  size                 number of replicas of each object; fixed in an erasure pool
  min_size             number of replicas or shards that a PG needs to serve clients
  pg_num               number of PGs; it can only rise. The PGs split in steps, which zeph status shows
  pgp_num              number of PGs that CRUSH places separately; it follows pg_num unless you set it
  pg_autoscale_mode    off, warn to be told when the pool has too few PGs, or on to raise pg_num automatically
  rule                 name of the CRUSH rule that places the objects
  application          free-form label for what the pool is used for
  read_lease_interval  how long a primary may serve without renewing its lease, such as 800ms
  nodelete, nosizechange, nopgchange, noscrub, nodeep-scrub
                       flags; true or false

Changing pg_num or pgp_num, or turning the autoscaler on, opts the cluster into the feature pg_split: see zeph features.`
	cmd.ValidArgsFunction = a.CompletePools
	whatif.AddDryRun(cmdline.AddYes(cmd, new(bool)))
	cmd.Flags().Lookup("yes").Usage = "confirm the loss of redundancy, that older clients are excluded, or that a long read_lease_interval delays failover"
	return cmd
}

func poolGetCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("get POOL", "Show all properties of a pool", cmdline.ExactArgs("POOL"), app.RunQuery(a, "pool get", func(args []string) (app.Arguments, error) {
		return app.Arguments{"name": args[0]}, nil
	}, showPool))
	cmd.ValidArgsFunction = a.CompletePools
	return cmd
}

func poolQuotaCommand(a *app.App) *cobra.Command {
	var bytes, objects string
	cmd := cmdline.Verb("quota POOL", "Set a pool's quota; 0 removes a limit", cmdline.ExactArgs("POOL"), func(cmd *cobra.Command, args []string) error {
		quota := app.Arguments{"name": args[0], "objects": objects}
		if bytes == "" && objects == "" {
			return cmdline.WithAdvice(cmdline.Usagef(cmd, "a quota is missing"), "use --bytes, --objects or both")
		}
		if bytes != "" {
			n, err := units.ParseSize(bytes)
			if err != nil {
				return cmdline.Usagef(cmd, "--bytes: %w", err)
			}
			quota["bytes"] = fmt.Sprint(n)
		}
		return a.RunChange(cmd, "pool quota", quota)
	})
	cmd.Flags().StringVar(&bytes, "bytes", "", "maximum total `SIZE` of all objects and their omaps, such as 10G")
	cmd.Flags().StringVar(&objects, "objects", "", "maximum `number` of objects, counting each 4 MiB chunk of a larger object too")
	cmd.ValidArgsFunction = a.CompletePools
	return cmd
}

func poolRenameCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("rename POOL NEW", "Rename a pool", cmdline.ExactArgs("POOL", "NEW"), func(cmd *cobra.Command, args []string) error {
		return a.WithCluster(cmd, func(_ context.Context, c app.Commander) error {
			rename := app.Arguments{"name": args[0], "to": args[1], "yes": app.BoolArg(yes)}
			raw, text, err := a.Change(cmd.Context(), c, "pool rename", rename)
			if err != nil {
				return err
			}
			warnOfS3Rename(cmd.Context(), a, c, args[1])
			return a.PrintDone(raw, text)
		})
	})
	cmd.Long = `Rename a pool. Programs that are using it are not interrupted, because they refer to it by id.

Caps refer to pools by name and are not updated. If the rename would lock clients out, the command
fails and explains what to do first.`
	cmd.ValidArgsFunction = a.CompletePools
	cmd.Flags().BoolVar(&yes, "yes", false, "rename the pool even if that locks clients out")
	return cmd
}

func showPools(w *bufio.Writer, p *status.Pools) {
	poolTable(w, p.Pools)
	var lone []string
	for _, pool := range p.Pools {
		if mayServeAlone(pool.Size, pool.MinSize) {
			lone = append(lone, pool.Name)
		}
	}
	printNotes(w, loneReplicaNotes(lone))
	if p.Doubt != "" {
		fmt.Fprintf(w, "other pools may exist: %s\n", p.Doubt)
	}
}

func poolTable(w *bufio.Writer, pools []status.Pool) {
	t := render.Columns("ID", "POOL<", "TYPE<", "SIZE", "MIN", "PGS", "RULE<", "FLAGS<", "QUOTA<")
	for _, p := range pools {
		t.Row(fmt.Sprint(p.ID), render.Plain(p.Name), typeText(&p), fmt.Sprint(p.Size), fmt.Sprint(p.MinSize), withTarget(p.PGNum, p.PGNumTarget),
			render.Plain(p.Rule), render.List(p.Flags), quotaText(p.QuotaBytes, p.QuotaCount))
	}
	t.Write(w)
}

// typeText returns a pool's type, with k and m if it is an erasure pool.
func typeText(p *status.Pool) string {
	if p.K > 0 {
		return p.SizeText()
	}
	return p.Type
}

func profileText(p *status.Pool) string {
	if p.K > 0 {
		return ", from profile " + render.Plain(p.Profile)
	}
	return ""
}

// withTarget formats pg_num or pgp_num, adding the target value if it is nonzero.
func withTarget(n, target uint32) string {
	if target == 0 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%d → %d", n, target)
}

func showPool(w *bufio.Writer, pools *status.Pools) {
	for _, p := range pools.Pools {
		for _, line := range [][2]string{
			{"pool", render.Plain(p.Name)}, {"id", fmt.Sprint(p.ID)}, {"type", typeText(&p) + profileText(&p)}, {"size", fmt.Sprint(p.Size)}, {"min_size", fmt.Sprint(p.MinSize)},
			{"pg_num", withTarget(p.PGNum, p.PGNumTarget)}, {"pgp_num", withTarget(p.PGPNum, p.PGPNumTarget)}, {"rule", fmt.Sprintf("%s (%d)", render.Plain(p.Rule), p.RuleID)},
			{"flags", render.List(p.Flags)}, {"leases", fmt.Sprintf("%d ms", p.ReadLeaseMS)}, {"quota", quotaText(p.QuotaBytes, p.QuotaCount)},
			{"autoscale", cmp.Or(p.Autoscale, "off")},
			{"created", fmt.Sprintf("epoch %d", p.Created)}, {"changed", fmt.Sprintf("epoch %d", p.Changed)},
		} {
			fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("%-9s %s", line[0], line[1]), " "))
		}
	}
}
