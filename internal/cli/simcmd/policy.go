package simcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/experiment"
	"zeph/internal/cli/render"
	"zeph/internal/cli/report"
	"zeph/internal/sim/policyproc"
)

// policyFlags holds the flags that name policies.
type policyFlags struct {
	commands   []string
	parameters []string // only for one run
	files      []string // only for a study
	timeout    time.Duration
}

func (f *policyFlags) add(cmd *cobra.Command, usage string) {
	cmd.Flags().StringArrayVar(&f.commands, "policy", nil, usage)
	cmd.Flags().DurationVar(&f.timeout, "policy-timeout", policyproc.DefaultTimeout, "real time that a policy may take for one event")
}

// check returns an error if a flag is invalid, or would have no effect.
func (f *policyFlags) check(cmd *cobra.Command) error {
	hasProgram := slices.ContainsFunc(f.commands, func(line string) bool { return line != experiment.NoPolicy })
	for _, name := range []string{"policy-param", "policy-file", "policy-timeout"} {
		if cmd.Flags().Changed(name) && !hasProgram {
			return fmt.Errorf("--%s requires --policy with a program", name)
		}
	}
	if f.timeout <= 0 {
		return fmt.Errorf("--policy-timeout %v: expected a positive duration", f.timeout)
	}
	return nil
}

// open prepares the policy of a single run, or returns nil if there is none. Unless it fails, the caller must call done.
func (f *policyFlags) open(ctx context.Context, cmd *cobra.Command, seed uint64) (_ *policyproc.Run, done func(), _ error) {
	switch err := f.check(cmd); {
	case err != nil:
		return nil, nil, err
	case len(f.commands) > 1:
		return nil, nil, errors.New("a run has one --policy; zeph experiment compares several")
	case len(f.commands) == 0 || f.commands[0] == experiment.NoPolicy:
		return nil, func() {}, nil
	}
	parameters := policyproc.Parameters{}
	for _, text := range f.parameters {
		name, value, ok := strings.Cut(text, "=")
		if !ok || parameters[name] != nil {
			return nil, nil, fmt.Errorf("--policy-param %s: expected NAME=VALUE, once for each name", text)
		}
		if err := parameters.Set(name, value); err != nil {
			return nil, nil, fmt.Errorf("--policy-param: %w", err)
		}
	}
	program, err := policyproc.Open(ctx, f.commands[0])
	if err != nil {
		return nil, nil, fmt.Errorf("--policy %s: %w", f.commands[0], err)
	}
	program.Timeout = f.timeout
	run := program.NewRun(ctx, seed, parameters)
	return run, func() { run.Close(); program.Close() }, nil
}

// replay writes the flags that repeat a single run's policy.
func (f *policyFlags) replay(b *strings.Builder) {
	for _, line := range f.commands {
		fmt.Fprintf(b, " --policy %s", render.Quoted(line))
	}
	for _, text := range f.parameters {
		fmt.Fprintf(b, " --policy-param %s", render.Quoted(text))
	}
}

// hasPolicyFailed reports whether the run's policy has aborted it.
func (r *simResult) hasPolicyFailed() bool { return r.Policy != nil && r.Policy.Failure != "" }

// writePolicy prints what the run's policy has measured, or why it has failed.
func (r *simResult) writePolicy(w *bufio.Writer) {
	o := r.Policy
	if o == nil {
		return
	}
	for _, note := range o.Notes {
		fmt.Fprintf(w, "note        %s\n", note)
	}
	if !r.withStory && len(o.Log)+len(o.Actions) > 0 {
		fmt.Fprintln(w, "note        --story shows the policy's log and actions")
	}
	if o.Failure == "" {
		var values []string
		for _, name := range slices.Sorted(maps.Keys(o.Values)) {
			text := report.Number(o.Values[name])
			if whole := int64(o.Values[name]); float64(whole) == o.Values[name] {
				text = fmt.Sprint(whole)
			}
			values = append(values, name+" "+text)
		}
		fmt.Fprintf(w, "policy      %s\n", strings.Join(values, ", "))
		return
	}
	fmt.Fprintf(w, "policy      %s\n", o.Failure)
	for _, line := range o.Output {
		fmt.Fprintf(w, "            | %s\n", line)
	}
	fmt.Fprintf(w, "verdict     the policy failed; to reproduce it: %s\n", r.Replay)
}
