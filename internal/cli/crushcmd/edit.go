package crushcmd

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/cli/whatif"
	"zeph/pkg/status"
)

// The commands in this file change the CRUSH map of a cluster.

// itemCommand adds shell completion, --dry-run and --yes to a command that changes an OSD or a bucket.
func itemCommand(a *app.App, cmd *cobra.Command) *cobra.Command {
	cmd.ValidArgsFunction = a.CompleteItems
	return whatif.AddGuarded(cmd)
}

func crushAddCommand(a *app.App) *cobra.Command {
	class := ""
	cmd := itemCommand(a, cmdline.Verb("add ITEM WEIGHT TYPE=NAME...", "Add or move an OSD or a bucket, as in: crush add osd.3 1.0 host=h1 rack=r1",
		cmdline.AtLeastOneArg("ITEM"), func(cmd *cobra.Command, args []string) error {
			where, err := weightAndLocation(cmd, args)
			if err != nil {
				return err
			}
			edit := whatif.WordsEdit(append([]string{"crush", "add"}, args...)...)
			if class != "" {
				if !strings.HasPrefix(args[0], "osd.") {
					return cmdline.Usagef(cmd, "--class: %q is not an OSD such as osd.3, and only OSDs have a class", args[0])
				}
				edit = thenClass(edit, class, args[0])
			}
			return whatif.RunChange(a, cmd, "crush add", where.With("name", args[0]).With("weight", args[1]).With("class", class), edit)
		}))
	cmd.Flags().StringVar(&class, "class", "", "device `CLASS` of the OSD, such as ssd, which rules can select")
	return cmd
}

// weightAndLocation validates the arguments ITEM WEIGHT TYPE=NAME... and returns the location.
func weightAndLocation(cmd *cobra.Command, args []string) (app.Arguments, error) {
	if len(args) < 3 {
		return nil, cmdline.Usagef(cmd, "%s is missing", []string{"WEIGHT", "TYPE=NAME"}[len(args)-1])
	}
	if err := crushWeight(args[1]); err != nil {
		return nil, cmdline.Usagef(cmd, "%w", err)
	}
	where, err := crushLocation(args[2:])
	if err != nil {
		return nil, cmdline.Usagef(cmd, "%w", err)
	}
	return where, nil
}

// crushCreateOrMoveCommand returns "zeph crush create-or-move". The choice between "crush add" and "crush move" is made
// on the client, so the command works with monitors of any release.
func crushCreateOrMoveCommand(a *app.App) *cobra.Command {
	return itemCommand(a, cmdline.Verb("create-or-move OSD WEIGHT TYPE=NAME...", "Add an OSD with the given weight or, if it exists, move it and keep its weight",
		cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
			number, err := cmdline.OSDNumber(args[0])
			if err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			where, err := weightAndLocation(cmd, args)
			if err != nil {
				return err
			}
			name, inBucket := "osd."+number, false
			err = a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
				m, err := c.Map(ctx)
				if err == nil {
					id, known := m.Crush().ItemNamed(name)
					held := m.Crush().Holds()
					inBucket = known && id.IsDevice() && int(id) < len(held) && held[id]
				}
				return err
			})
			if err != nil {
				return err
			}
			edit := whatif.WordsEdit(append([]string{"crush", "create-or-move", name}, args[1:]...)...)
			if inBucket {
				return whatif.RunChange(a, cmd, "crush move", where.With("name", name), edit)
			}
			return whatif.RunChange(a, cmd, "crush add", where.With("name", name).With("weight", args[1]), edit)
		}))
}

func crushMoveCommand(a *app.App) *cobra.Command {
	return itemCommand(a, cmdline.Verb("move ITEM TYPE=NAME...", "Move an OSD or a bucket in the hierarchy", cmdline.AtLeastOneArg("ITEM"), func(cmd *cobra.Command, args []string) error {
		if len(args) < 2 {
			return cmdline.Usagef(cmd, "TYPE=NAME is missing")
		}
		where, err := crushLocation(args[1:])
		if err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		return whatif.RunChange(a, cmd, "crush move", where.With("name", args[0]), whatif.WordsEdit(append([]string{"crush", "move"}, args...)...))
	}))
}

func crushWeightCommand(a *app.App) *cobra.Command {
	return itemCommand(a, cmdline.Verb("weight OSD WEIGHT", "Change the CRUSH weight of an OSD (usually its size in TiB), or of each OSD in a bucket", cmdline.ExactArgs("OSD", "WEIGHT"),
		func(cmd *cobra.Command, args []string) error {
			if err := crushWeight(args[1]); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			return whatif.RunChange(a, cmd, "crush weight", app.Arguments{"name": args[0], "weight": args[1]}, whatif.WordsEdit("crush", "weight", args[0], args[1]))
		}))
}

func crushTriesCommand(a *app.App) *cobra.Command {
	run := func(cmd *cobra.Command, args []string) error {
		edit := whatif.WordsEdit("crush", "tries", args[0])
		return whatif.RunChange(a, cmd, "crush tries", app.Arguments{"tries": args[0]}, edit)
	}
	const short = "Set how often every rule tries to place a replica; very unequal hosts need more tries"
	cmd := cmdline.Verb("tries N", short, cmdline.ExactArgs("N"), run)
	cmd.Example = "  zeph crush tries 500"
	return whatif.AddDryRun(cmd)
}

func crushRemoveCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("rm ITEM", "Remove an OSD or an empty bucket from the hierarchy", cmdline.ExactArgs("ITEM"), func(cmd *cobra.Command, args []string) error {
		return whatif.RunChange(a, cmd, "crush rm", app.Arguments{"name": args[0]}, whatif.WordsEdit("crush", "rm", args[0]))
	})
	cmd.ValidArgsFunction = a.CompleteItems
	return whatif.AddDryRun(cmd)
}

func crushRuleCommand(a *app.App) *cobra.Command {
	var args struct{ root, kind, class string }
	create := cmdline.Verb("create-replicated RULE", "Create a rule that places each replica in a different failure domain", cmdline.ExactArgs("RULE"), func(cmd *cobra.Command, given []string) error {
		return a.RunChange(cmd, "crush rule create-replicated", app.Arguments{"name": given[0], "root": args.root, "type": args.kind, "class": args.class})
	})
	create.Flags().StringVar(&args.root, "root", "default", "`NAME` of the bucket that contains the OSDs")
	create.Flags().StringVar(&args.kind, "type", "host", "bucket `TYPE` of the failure domain; each bucket gets at most one replica")
	create.Flags().StringVar(&args.class, "class", "", "use only OSDs of this device `CLASS`")
	return cmdline.Group("rule", "Create, list and remove CRUSH rules",
		app.AddWatch(cmdline.Verb("ls", "List the rules", cmdline.ExactArgs(), app.RunQuery(a, "crush rule ls", nil, showRules))),
		create,
		cmdline.Verb("create-erasure RULE [PROFILE]", "Create a rule for erasure pools from a profile",
			cmdline.ArgRange(1, "RULE", "PROFILE"), func(cmd *cobra.Command, given []string) error {
				rule := app.Arguments{"name": given[0], "profile": cmdline.Optional(given, 1)}
				return a.RunChange(cmd, "crush rule create-erasure", rule)
			}),
		cmdline.Verb("rm RULE", "Remove a rule that no pool uses", cmdline.ExactArgs("RULE"), func(cmd *cobra.Command, given []string) error {
			return a.RunChange(cmd, "crush rule rm", app.Arguments{"name": given[0]})
		}),
	)
}

func showRules(w *bufio.Writer, rules *status.Rules) {
	t := render.Columns("ID", "RULE<", "TYPE<", "STEPS<", "POOLS<")
	for _, r := range rules.Rules {
		t.Row(fmt.Sprint(r.ID), render.Plain(r.Name), render.Plain(r.Type), render.Plain(strings.Join(r.Steps, "; ")), render.List(r.Pools))
	}
	t.Write(w)
}

// crushLocation validates words such as host=h1 and returns them as the location argument.
func crushLocation(words []string) (app.Arguments, error) {
	for _, w := range words {
		if kind, name, ok := strings.Cut(w, "="); !ok || kind == "" || name == "" {
			return nil, fmt.Errorf("%q: expected TYPE=NAME, such as host=h1", w)
		}
	}
	return app.Arguments{"location": strings.Join(words, " ")}, nil
}

func crushWeight(s string) error {
	if x, err := strconv.ParseFloat(s, 64); err != nil || !(x >= 0 && x < 65536) {
		return fmt.Errorf("WEIGHT %q: expected a number of at least 0, such as 1.5", s)
	}
	return nil
}
