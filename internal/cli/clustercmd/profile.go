package clustercmd

import (
	"bufio"
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

func profileCommand(a *app.App) *cobra.Command {
	const prefix = "osd erasure-code-profile "
	get := app.RunQuery(a, prefix+"get", func(args []string) (app.Arguments, error) {
		return app.Arguments{"name": args[0]}, nil
	}, showProfiles)
	remove := func(cmd *cobra.Command, args []string) error {
		return a.RunChange(cmd, prefix+"rm", app.Arguments{"name": args[0]})
	}
	list := app.RunQuery(a, prefix+"ls", nil, showProfiles)
	return cmdline.Group("erasure-code-profile", "Define the codes that erasure pools are created from",
		app.AddWatch(cmdline.Verb("ls", "List the profiles", cmdline.ExactArgs(), list)),
		cmdline.Verb("get PROFILE", "Show a profile", cmdline.ExactArgs("PROFILE"), get),
		profileSetCommand(a),
		cmdline.Verb("rm PROFILE", "Remove a profile that no pool uses", cmdline.ExactArgs("PROFILE"), remove),
	)
}

func profileSetCommand(a *app.App) *cobra.Command {
	var force bool
	atLeastName := func(cmd *cobra.Command, args []string) error {
		return cmdline.ExactArgs("PROFILE")(cmd, args[:min(1, len(args))])
	}
	cmd := cmdline.Verb("set PROFILE [KEY=VALUE...]", "Define a profile, such as: set ec42 k=4 m=2", atLeastName,
		func(cmd *cobra.Command, args []string) error {
			return a.RunChange(cmd, "osd erasure-code-profile set", app.Arguments{
				"name": args[0], "profile": strings.Join(args[1:], " "), "force": app.BoolArg(force),
			})
		})
	cmd.Long = `Define an erasure code profile, a template for "zeph pool create POOL erasure PROFILE". KEY is one of:

  k                     number of data shards; an object can be read from any k shards (default 2)
  m                     number of parity shards; a clean pool survives the loss of m OSDs (default 2)
  crush-failure-domain  bucket type that holds at most one shard of an object (default host)
  crush-root            bucket that contains the OSDs (default "default")
  crush-device-class    use only OSDs of this device class

For scripts written for Ceph, plugin may be jerasure or isa, with any of their Reed-Solomon or Cauchy techniques.
All of them select the same code.`
	cmd.Flags().BoolVar(&force, "force", false, "replace an existing profile; existing pools and rules do not change")
	return cmd
}

func showProfiles(w *bufio.Writer, list *status.ErasureProfiles) {
	t := render.Columns("PROFILE<", "K", "M", "SPACE", "FAILURE DOMAIN<", "ROOT<", "CLASS<", "POOLS<")
	for _, p := range list.Profiles {
		space := fmt.Sprintf("%.2f×", float64(p.K+p.M)/float64(max(p.K, 1)))
		t.Row(render.Plain(p.Name), fmt.Sprint(p.K), fmt.Sprint(p.M), space, render.Plain(p.FailureDomain),
			render.Plain(p.Root), render.Plain(cmp.Or(p.DeviceClass, "any")), render.List(p.Pools))
	}
	t.Write(w)
}
