package clustercmd

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/balancecmd"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/whatif"
)

func osdCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Group("osd", "Inspect, change and remove OSDs",
		osdTreeCommand(a),
		osdDFCommand(a),
		app.AddWatch(cmdline.Verb("ls", "List the OSDs", cmdline.ExactArgs(), app.RunQuery(a, "osd ls", nil, showOSDList))),
		osdStatsCommand(a),
		osdOpsCommand(a),
		osdConfigCommand(a),
		osdDumpCommand(a),
		profileCommand(a),
		osdMoveCommand(a, "out", "Mark OSDs out, moving their data to other OSDs"),
		osdMoveCommand(a, "in", "Mark OSDs in, so that they receive data again"),
		osdChangeCommand(a, "down", "Mark OSDs down; a running OSD comes back up automatically"),
		osdReweightCommand(a),
		osdAffinityCommand(a),
		balancecmd.Upmap(a),
		osdMoveCommand(a, "drain", "Move all data off OSDs by setting their CRUSH weight to 0"),
		osdNewCommand(a),
		osdReplaceCommand(a),
		osdReleaseCommand(a),
		osdHarmfulCommand(a, "purge", "Remove OSDs from the cluster permanently", "this would permanently remove %s, along with any data that no other OSD has"),
		osdHarmfulCommand(a, "destroy", "Mark OSDs as destroyed, keeping their ids for new stores", "the data of %s would be lost permanently"),
		osdHarmfulCommand(a, "lost", "Declare the data on OSDs lost, so that PGs continue without it",
			"PGs would continue without the data of %s, and acknowledged writes that no other OSD has would be lost permanently"),
		osdHarmfulCommand(a, "dismiss", "Clear OSD_SPLIT_BRAIN, and give up the writes in an OSD's rejected directory",
			"health would no longer report that a rejected directory of %s may hold acknowledged writes"),
		osdCheckCommand(a, "ok-to-stop", "Check whether all PGs would keep serving if OSDs stopped", showOkToStop),
		osdCheckCommand(a, "safe-to-destroy", "Check whether the data on OSDs is no longer needed", showSafeToDestroy),
	)
	cmd.Long = cmd.Short + ".\n\nOSD is an id, such as 3 or osd.3, or a host, rack or other CRUSH bucket, which stands for all its OSDs."
	return cmd
}

// runOSDChange sends a single command for several OSDs, so that the map changes only once.
func runOSDChange(a *app.App, cmd *cobra.Command, name string, args []string, more app.Arguments) error {
	ids, err := a.OSDNumbers(cmd, args...)
	if err != nil {
		return err
	}
	return a.RunChange(cmd, name, more.With("ids", strings.Join(ids, ",")))
}

// osdChangeCommand returns a nondestructive OSD command.
func osdChangeCommand(a *app.App, name, short string) *cobra.Command {
	cmd := cmdline.Verb(name+" OSD...", short, cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		return runOSDChange(a, cmd, "osd "+name, args, app.Arguments{})
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}

// osdMoveCommand returns an OSD command that moves data.
func osdMoveCommand(a *app.App, name, short string) *cobra.Command {
	cmd := cmdline.Verb(name+" OSD...", short, cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		ids, err := a.OSDNumbers(cmd, args...)
		if err != nil {
			return err
		}
		return whatif.RunChange(a, cmd, "osd "+name, app.Arguments{"ids": strings.Join(ids, ",")}, whatif.WordsEdit(append([]string{"osd", name}, ids...)...))
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	if name == "in" {
		return whatif.AddDryRun(cmd)
	}
	return whatif.AddGuarded(cmd)
}

// osdHarmfulCommand returns a destructive OSD command, which requires --yes.
func osdHarmfulCommand(a *app.App, name, short, harm string) *cobra.Command {
	var yes, force bool
	cmd := cmdline.Verb(name+" OSD... --yes", short, cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		ids, err := a.OSDNumbers(cmd, args...)
		if err != nil {
			return err
		}
		if err := cmdline.RequireYes(cmd, yes, harm, "osd."+strings.Join(ids, ", osd.")); err != nil {
			return err
		}
		return runOSDChange(a, cmd, "osd "+name, ids, app.Arguments{"yes": "true", "force": app.BoolArg(force)})
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	if name != "lost" && name != "dismiss" {
		cmd.Flags().BoolVar(&force, "force", false, "proceed even if their data is still needed, or if that is unknown")
	}
	return cmdline.AddYes(cmd, &yes)
}

func osdReweightCommand(a *app.App) *cobra.Command {
	return osdFactorCommand(a, "reweight", "WEIGHT", "Reduce an OSD's share of the data, from 1 (in) to 0 (out)", whatif.WordsEdit)
}

func osdAffinityCommand(a *app.App) *cobra.Command {
	return osdFactorCommand(a, "primary-affinity", "AFFINITY", "Make an OSD the primary for fewer PGs, from 1 (normal) to 0 (only as a last resort)", nil)
}

// osdFactorCommand returns a command that sets an OSD's reweight or primary affinity, a value from 0 to 1. edit
// describes the change so that its data movement can be previewed; it is nil if the command moves no data.
func osdFactorCommand(a *app.App, name, what, short string, edit func(words ...string) whatif.Edit) *cobra.Command {
	cmd := cmdline.Verb(name+" OSD "+what, short, cmdline.ExactArgs("OSD", what), func(cmd *cobra.Command, args []string) error {
		if x, err := strconv.ParseFloat(args[1], 64); err != nil || !(x >= 0 && x <= 1) {
			return cmdline.Usagef(cmd, "%s %q: expected a number from 0 to 1", what, args[1])
		}
		ids, err := a.OSDNumbers(cmd, args[0])
		if err != nil {
			return err
		}
		given := app.Arguments{"id": strings.Join(ids, ","), "weight": args[1]}
		if edit == nil {
			return a.RunChange(cmd, "osd "+name, given)
		}
		return whatif.RunChange(a, cmd, "osd "+name, given, edit("osd", name, args[0], args[1]))
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	if edit != nil {
		whatif.AddGuarded(cmd)
	}
	return cmd
}

func osdNewCommand(a *app.App) *cobra.Command {
	var store string
	cmd := cmdline.Verb("new [OSD]", "Reserve an id for a new OSD and print it", cmdline.ArgRange(0, "OSD"), func(cmd *cobra.Command, args []string) error {
		asked := app.Arguments{"store": store}
		if len(args) == 1 {
			id, err := cmdline.OSDNumber(args[0])
			if err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			asked["id"] = id
		}
		return app.RunQuery(a, "osd new", func([]string) (app.Arguments, error) { return asked, nil }, showOSDNew)(cmd, nil)
	})
	cmd.Flags().StringVar(&store, "store", "", "reserve the id for the store with this `UUID`, so that repeating the command prints the same id")
	return cmd
}

// osdCheckCommand returns a command that asks a yes-or-no question about OSDs. It exits with 1 if the answer is no.
func osdCheckCommand(a *app.App, name, short string, check func(*app.App, *cobra.Command, app.Arguments) error) *cobra.Command {
	cmd := cmdline.Verb(name+" OSD...", short, cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		ids, err := a.OSDNumbers(cmd, args...)
		if err != nil {
			return err
		}
		return check(a, cmd, app.Arguments{"ids": strings.Join(ids, ",")})
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}
