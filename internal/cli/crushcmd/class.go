package crushcmd

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/whatif"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// crushClassCommands returns the commands that set and remove device classes, named as in Ceph.
func crushClassCommands(a *app.App) (set, remove *cobra.Command) {
	change := func(cmd *cobra.Command, class string, osds []string) error {
		ids, err := a.OSDNumbers(cmd, osds...)
		if err != nil {
			return err
		}
		edit := thenClass(whatif.NoMove(append([]string{"crush", cmd.Name()}, cmd.Flags().Args()...)...), class, ids...)
		return whatif.RunChange(a, cmd, "crush "+cmd.Name(), app.Arguments{"class": class, "ids": strings.Join(ids, ",")}, edit)
	}
	set = whatif.AddGuarded(cmdline.Verb("set-device-class CLASS OSD...", "Set the device class of OSDs, such as ssd; data moves if a rule selects by class", cmdline.AtLeastOneArg("CLASS"),
		func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cmdline.Usagef(cmd, "OSD is missing")
			}
			return change(cmd, args[0], args[1:])
		}))
	set.ValidArgsFunction = func(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return []string{"hdd", "nvme", "ssd"}, cobra.ShellCompDirectiveNoFileComp
		}
		return a.CompleteOSDs(cmd, args, begin)
	}
	remove = whatif.AddGuarded(cmdline.Verb("rm-device-class OSD...", "Remove the device class of OSDs", cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		return change(cmd, "", args)
	}))
	remove.ValidArgsFunction = a.CompleteOSDs
	return set, remove
}

// thenClass extends an edit so that it also assigns a device class to OSDs.
func thenClass(e whatif.Edit, class string, osds ...string) whatif.Edit {
	first := e.Apply
	e.Still = false
	e.Apply = func(m *osdmap.Map) (*osdmap.Map, error) {
		m, err := first(m)
		if err != nil {
			return nil, err
		}
		c := m.Next(m.Modified())
		c.Crush = m.Crush()
		for _, name := range osds {
			id, err := strconv.ParseInt(strings.TrimPrefix(name, "osd."), 10, 32)
			if err != nil {
				return nil, err
			}
			if c.Crush, err = c.Crush.SetClass(crush.ItemID(id), class); err != nil {
				return nil, err
			}
		}
		return m.Apply(c)
	}
	return e
}
