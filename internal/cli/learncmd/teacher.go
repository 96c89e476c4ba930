//go:build !windows

package learncmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/durabilitycmd"
	"zeph/internal/cli/render"
	"zeph/internal/learn"
)

func learnNewCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "new DIR",
		Short: "Create a lab of your own, for teachers",
		Long: `Create a lab of your own: a directory with a task, a scenario, starter files, your solution, and the
claims that an answer must make true. It starts as a small working example, whose lab.yaml explains
the format.`,
		Example: `  zeph learn new quorums
  zeph learn check quorums                           grade your own solution
  zeph learn pack quorums                            write quorums.zip, without the solution
  zeph learn start quorums.zip                       what a student runs
  zeph learn check --lab quorums quorums-ada.zip     grade a student's answer`,
		Args: cmdline.ExactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := learn.NewLab(args[0]); err != nil {
				return err
			}
			dir := render.Quoted(args[0])
			fmt.Fprintf(a.Stdout, "Edit the files in %s, starting with lab.yaml. To test your solution:\n\n    zeph learn check %[1]s\n", dir)
			return nil
		},
	}
}

// findLab returns the lab with a number, or the teacher's lab in a directory or file.
func findLab(cmd *cobra.Command, name string) (*learn.Lab, error) {
	if n, err := strconv.Atoi(name); err == nil {
		lab, err := learn.Find(n)
		if err != nil {
			return nil, cmdline.Usagef(cmd, "%w", err)
		}
		return lab, nil
	}
	lab, err := learn.OpenLab(name)
	if errors.Is(err, learn.ErrNoLab) {
		err = fmt.Errorf("%s: %w", name, err)
	}
	if err != nil {
		return nil, cmdline.WithAdvice(cmdline.Usage(err), "expected the number of a lab, or a teacher's lab; zeph learn lists the numbers")
	}
	return lab, nil
}

// openAnswer reads the answer to check. If name is itself a teacher's lab, the answer is that lab's solution. labName
// is the value of --lab.
func openAnswer(cmd *cobra.Command, name, labName string) (*learn.Answer, error) {
	if cmd.Flags().Changed("lab") {
		lab, err := findLab(cmd, labName)
		if err != nil {
			return nil, err
		}
		return learn.OpenFor(lab, name)
	}
	// Only a directory is taken for a lab, because a student's file could bring its own claims.
	if isDir(name) {
		if lab, err := learn.OpenLab(name); err == nil {
			return lab.Solution(name)
		} else if !errors.Is(err, learn.ErrNoLab) {
			return nil, err
		}
	}
	return learn.Open(name)
}

func isDir(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// packLab writes a teacher's lab as one file to hand out.
func packLab(a *app.App, lab *learn.Lab, out string) error {
	var packed bytes.Buffer
	if err := lab.Pack(&packed); err != nil {
		return err
	}
	if out == "" {
		out = lab.Name + ".zip"
	}
	if err := a.WriteFile(out, packed.Bytes()); err != nil {
		return err
	}
	fmt.Fprintf(a.Stderr, "Hand out %s, which has no solution. Students run: zeph learn start %s\n", out, render.Quoted(out))
	return nil
}

// modelFlags are the flags of zeph durability that a lab may use. They only describe a generated cluster, so a lab
// cannot run a program, touch a file or reach a real cluster.
var modelFlags = strings.Fields(`topology pool pg-num min-size failure-domain change algo seed precision afr host-afr
	rack-afr host-outages rack-outages downtime power-failures power-loss sector-errors scrub-interval ure outage down-out
	repair-time replace-time disk-size fill disk nic uplink recovery-limit object-size
	load recovery-profile max-backfills recovery-max-bytes recovery-max-ops`)

// estimateDurability runs zeph durability for a lab's claim, and returns its JSON output.
func estimateDurability(ctx context.Context, args []string) ([]byte, error) {
	var out bytes.Buffer
	cmd := durabilitycmd.Command(&app.App{Stdout: &out, Stderr: io.Discard}, func(words []string) []string { return words })
	cmd.SetContext(ctx)
	if err := cmd.ParseFlags(args); err != nil {
		return nil, err
	}
	var err error
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(modelFlags, f.Name) {
			err = fmt.Errorf("a lab cannot use --%s", f.Name)
		}
	})
	if err == nil && (!cmd.Flags().Changed("topology") || cmd.Flags().NArg() > 0) {
		err = errors.New("expected only flags, including --topology")
	}
	if err == nil {
		err = cmd.Flags().Set("output", "json")
	}
	if err == nil {
		err = cmd.RunE(cmd, nil)
	}
	return out.Bytes(), err
}
