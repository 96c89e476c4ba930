//go:build !windows

package labcmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/text/shell"
)

// visitFlagsOfNewLab calls visit for each flag of "zeph lab up" that applies only when a lab is created. The line
// argument holds the flag's name and value, in the format that flagsOfNewLab returns.
func visitFlagsOfNewLab(cmd *cobra.Command, visit func(f *pflag.Flag, line string)) {
	always := []string{
		"help", flagNoPage, flagPageListen, flagS3, flagS3Listen, flagACLs, flagKMSKey,
		flagForeground, flagRemove,
	}
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(always, f.Name) {
			visit(f, "--"+f.Name+"="+f.Value.String()+"\n")
		}
	})
}

// flagsOfNewLab returns the flags that apply only when a lab is created, with their explicit or default values, one per
// line.
func flagsOfNewLab(cmd *cobra.Command) (text string) {
	visitFlagsOfNewLab(cmd, func(_ *pflag.Flag, line string) { text += line })
	return text
}

// refuseFlagsOfNewLab rejects creation-only flags if dir already holds a lab, because they would have no effect. A flag
// is accepted if its value matches the one that the lab was created with.
func refuseFlagsOfNewLab(cmd *cobra.Command, dir string) error {
	l, err := lab.Open(dir)
	if err != nil {
		return nil
	}
	created := slices.Collect(strings.Lines(l.Note()))
	visitFlagsOfNewLab(cmd, func(f *pflag.Flag, line string) {
		if f.Changed && err == nil && !slices.Contains(created, line) {
			err = cmdline.WithAdvice(cmdline.Usagef(cmd, "--%s applies only to a new lab, and %s already has one", f.Name, dir),
				"omit the flag to use that lab, or remove it and its data first: zeph lab down --rm --dir %s", shell.Quote(dir))
		}
	})
	return err
}
