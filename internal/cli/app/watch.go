package app

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/net/monpoll"
	"zeph/internal/run/terminal"
	"zeph/pkg/client"
)

// AddWatch adds the --watch flag to a read-only command.
func AddWatch(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Duration("watch", 0, "repeat until interrupted, every second or at the given `INTERVAL`, as in --watch=5s")
	cmd.Flags().Lookup("watch").NoOptDefVal = "1s"
	return cmd
}

// PrintFromCluster connects to the cluster and prints the result of fetch. With --watch, it does so repeatedly.
func (a *App) PrintFromCluster(cmd *cobra.Command, fetch func(context.Context, Commander) (render.Result, error)) error {
	ctx, cancel := a.WithTimeout(cmd.Context())
	c, err := a.Dial(ctx)
	cancel()
	if err != nil {
		return err
	}
	defer c.Close()
	return a.PrintWatched(cmd, func(ctx context.Context) (render.Result, error) { return fetch(ctx, c) })
}

// PrintWatched prints the result of fetch. With --watch it repeats until interrupted, even if the cluster is
// unresponsive for a while.
func (a *App) PrintWatched(cmd *cobra.Command, fetch func(context.Context) (render.Result, error)) error {
	if !cmd.Flags().Changed("watch") {
		ctx, cancel := a.WithTimeout(cmd.Context())
		defer cancel()
		r, err := fetch(ctx)
		if err != nil {
			return err
		}
		return a.Print(r)
	}
	every, err := watchInterval(cmd)
	if err != nil {
		return err
	}
	for {
		if err := a.printOnce(cmd.Context(), fetch); err != nil {
			return err
		}
		select {
		case <-cmd.Context().Done():
			return nil // interrupted by the user
		case <-time.After(every):
		}
	}
}

// watchInterval returns the value of --watch, or one second if the flag is not given.
func watchInterval(cmd *cobra.Command) (time.Duration, error) {
	if !cmd.Flags().Changed("watch") {
		return time.Second, nil
	}
	every, _ := cmd.Flags().GetDuration("watch")
	if every < 100*time.Millisecond {
		return 0, cmdline.Usagef(cmd, "--watch %v: expected at least 100ms", every)
	}
	return every, nil
}

// printOnce prints one iteration of --watch. On a terminal it replaces the previous output. Otherwise results are
// separated by a blank line, or by "---" in YAML.
func (a *App) printOnce(ctx context.Context, fetch func(context.Context) (render.Result, error)) error {
	limited, cancel := a.WithTimeout(ctx)
	defer cancel()
	r, err := fetch(monpoll.Watching(limited))
	if ctx.Err() != nil {
		return nil
	}
	if errors.Is(err, client.ErrNewCluster) {
		return err
	}
	if err != nil {
		fmt.Fprintf(a.Stderr, "zeph: %v\n", err)
		return nil
	}
	var page bytes.Buffer
	if err := a.Output.Write(&page, r); err != nil {
		return err
	}
	switch {
	case a.Output == render.FormatYAML:
		page.WriteString("---\n")
	case a.Output == render.FormatTable && terminal.Is(a.Stdout):
		_, err = io.WriteString(a.Stdout, "\x1b[H\x1b[2J"+page.String())
		return err
	case a.Output == render.FormatTable:
		page.WriteString("\n")
	}
	_, err = a.Stdout.Write(page.Bytes())
	return err
}
