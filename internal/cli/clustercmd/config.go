package clustercmd

import (
	"bufio"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

func configCommand(a *app.App) *cobra.Command {
	return cmdline.Group("config", "Show and change settings at runtime",
		app.AddWatch(cmdline.Verb("ls", "List all settings with their values and descriptions", cmdline.ExactArgs(), app.RunQuery(a, "config ls", nil, showConfig))),
		cmdline.Verb("get WHO [NAME]", "Show the settings for a daemon such as osd.3, or only the setting NAME", cmdline.ArgRange(1, "WHO", "NAME"), app.RunQuery(a, "config get", func(args []string) (app.Arguments, error) {
			return app.Arguments{"who": args[0], "name": cmdline.Optional(args, 1)}, nil
		}, showConfig)),
		configSetCommand(a),
		cmdline.Verb("rm WHO NAME", "Remove a setting, restoring its default", cmdline.ExactArgs("WHO", "NAME"), func(cmd *cobra.Command, args []string) error {
			return a.RunChange(cmd, "config rm", app.Arguments{"who": args[0], "name": args[1]})
		}),
	)
}

func configSetCommand(a *app.App) *cobra.Command {
	var force bool
	cmd := cmdline.Verb("set WHO NAME VALUE", "Change a setting for all daemons (global), one daemon type (osd), one daemon (osd.3) or the OSDs of a host", cmdline.ExactArgs("WHO", "NAME", "VALUE"),
		func(cmd *cobra.Command, args []string) error {
			return a.RunChange(cmd, "config set", app.Arguments{"who": args[0], "name": args[1], "value": args[2], "force": app.BoolArg(force)})
		})
	cmd.Flags().BoolVar(&force, "force", false, "require authentication even if that locks out active daemons or clients")
	return cmd
}

func showConfig(w *bufio.Writer, c *status.Config) {
	t := render.Columns("WHO<", "NAME<", "VALUE<", "DEFAULT<", "MEANING<")
	for _, s := range c.Settings {
		t.Row(render.Plain(s.Who), render.Plain(s.Name), render.OneLine(s.Value), render.OneLine(s.Default), render.OneLine(s.Doc))
	}
	t.Write(w)
}
