package osddaemon

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/pkg/store/disk"
)

// storeCommand returns the "store" command, whose subcommands operate on the store of a stopped OSD.
func storeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "store",
		Short: "Inspect, check or compact a stopped OSD's store",
		Args:  cobra.ArbitraryArgs, // let OneOf, rather than cobra, report unknown subcommands
		RunE:  daemon.OneOf,
	}
	cmd.AddCommand(inspectCommand(), fsckCommand(), statsCommand(), compactCommand(), acceptLossCommand(), orphansCommand())
	return cmd
}

// dataDir holds the flags of the commands that work on a stopped OSD's directory.
type dataDir struct {
	daemon.Common
	output string // output format: text or json
}

func (f *dataDir) flags(flags *pflag.FlagSet) {
	f.DataFlag(flags)
	outputFlag(flags, &f.output)
}

func outputFlag(flags *pflag.FlagSet, to *string) {
	flags.StringVarP(to, "output", "o", "text", "output `format`: text, json")
}

func checkOutput(output string) error {
	if output != "text" && output != "json" {
		return fmt.Errorf("--output %q: expected text or json", output)
	}
	return nil
}

// check returns an error for invalid flags.
func (f *dataDir) check() error {
	return daemon.Usage(errors.Join(f.FindData(), checkOutput(f.output)))
}

// read opens the directory read-only and passes it to the callback.
func (f *dataDir) read(cmd *cobra.Command, do func(*disk.Folder) error) error {
	if err := f.check(); err != nil {
		return err
	}
	line := terminal.NewLine(cmd.ErrOrStderr())
	return untilInterrupted(cmd.Context(), func() error {
		line.Update("reading the records of %s", f.Data)
		dir, err := disk.OpenFolder(f.Data)
		line.Erase()
		if err != nil {
			return withStopAdvice(err)
		}
		return errors.Join(do(dir), dir.Close())
	})
}

// interruptGrace is how long a command may take to clean up after an interrupt. The directory stays consistent even if
// the process exits partway through.
const interruptGrace = 3 * time.Second

// untilInterrupted runs the given function and waits for it to return. After an interrupt it waits for at most
// interruptGrace.
func untilInterrupted(ctx context.Context, do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(interruptGrace):
		return errors.New("interrupted")
	}
}

// withStopAdvice adds advice to stop the OSD if err says that the directory is in use.
func withStopAdvice(err error) error {
	if errors.Is(err, disk.ErrInUse) {
		return fmt.Errorf("%w: stop the OSD first; while it is running, zeph osd stats shows its statistics", err)
	}
	return err
}

// print writes a result as JSON or as human-readable text.
func print(w io.Writer, output string, result any, text func(w io.Writer)) error {
	b := bufio.NewWriter(w)
	if output == "json" {
		enc := json.NewEncoder(b)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		if err := enc.Encode(result); err != nil {
			return err
		}
	} else {
		text(b)
	}
	return b.Flush()
}

// columns writes an aligned table. Each cell must end with a tab.
func columns(w io.Writer, write func(w io.Writer)) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	write(t)
	_ = t.Flush() // safe to ignore: the underlying writer's error is sticky and is reported later
}

// interrupted replaces context.Canceled with the error "interrupted", which is clearer to users than "context
// canceled".
func interrupted(err error) error {
	if errors.Is(err, context.Canceled) {
		return errors.New("interrupted")
	}
	return err
}
