//go:build !windows

package learncmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/learn"
)

// autograderFlags holds the flags of zeph learn pack that concern Gradescope.
type autograderFlags struct {
	isWanted bool
	binary   string
	rubric
	all *pflag.FlagSet // those that require --gradescope
}

func (f *autograderFlags) add(cmd *cobra.Command) {
	f.all = pflag.NewFlagSet("", pflag.ContinueOnError)
	f.rubric.add(f.all)
	f.all.StringVar(&f.binary, "binary", "", "`FILE` with the binary for Linux on x86-64 (default this binary)")
	cmd.Flags().AddFlagSet(f.all)
	cmd.Flags().BoolVar(&f.isWanted, "gradescope", false, "write an autograder for Gradescope, for teachers")
}

// given returns the flags that are set.
func (f *autograderFlags) given() (flags []*pflag.Flag) {
	f.all.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed {
			flags = append(flags, flag)
		}
	})
	return flags
}

// pack writes the autograder.
func (f *autograderFlags) pack(a *app.App, cmd *cobra.Command, args []string, out string) (err error) {
	if len(args) > 0 || cmd.Flags().Changed("group") {
		return cmdline.Usagef(cmd, "--gradescope takes neither DIR nor --group: name the lab with --lab")
	}
	if err := f.parse(a, cmd); err != nil {
		return err
	}
	g := learn.Autograder{Lab: f.lab, Secret: f.seedFlags.text}
	for _, flag := range f.given() {
		switch flag.Name {
		case "lab", "secret", "binary": // they name files, which are packed
		case "weights":
			for _, w := range f.weights {
				g.Flags = append(g.Flags, fmt.Sprintf("--weights=%s=%v", w.group, w.value))
			}
		default:
			g.Flags = append(g.Flags, "--"+flag.Name+"="+flag.Value.String())
		}
	}
	if f.binary == "" {
		if f.binary, err = os.Executable(); err != nil {
			return err
		}
	}
	if g.Binary, err = os.ReadFile(f.binary); err != nil {
		return cmdline.Usage(localfile.Error(f.binary, localfile.Cause(err)))
	}
	var packed bytes.Buffer
	if err := g.Pack(&packed); errors.Is(err, learn.ErrNotForGradescope) {
		return cmdline.WithAdvice(cmdline.Usage(localfile.Error(f.binary, err)),
			"pass one with --binary. In a clone: GOOS=linux GOARCH=amd64 CGO_ENABLED=0 go build -o zeph-linux ./cmd/zeph")
	} else if err != nil {
		return err
	}
	out = cmp.Or(out, f.prefix()+"-autograder.zip")
	if g.Secret != nil && out != "-" {
		err = localfile.WriteSecret(out, packed.Bytes())
	} else {
		err = a.WriteFile(out, packed.Bytes())
	}
	if err == nil {
		fmt.Fprintf(a.Stderr, "Upload %s to Gradescope as the autograder, and set its points to %s.\n", out, formatPoints(f.points))
	}
	return err
}
