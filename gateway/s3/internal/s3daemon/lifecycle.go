package s3daemon

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// shownLifecycle is the state of a bucket's lifecycle rules as the commands print it.
type shownLifecycle struct {
	Bucket string `json:"bucket"`
	Paused bool   `json:"paused"`
}

func lifecycleCommand() *cobra.Command {
	cmd := lifecycleVerb("lifecycle", "Show whether the buckets' lifecycle rules are paused", listLifecycles)
	cmd.Args = daemon.NoArgs
	cmd.Long = cmd.Short + ".\n\n" +
		"zeph backup restore --as pauses the rules of the copy, because they would delete old objects again.\n" +
		"Enabling them takes effect within 5 minutes, and so does setting a bucket's rules again."
	cmd.AddCommand(
		lifecycleVerb("enable [BUCKET...]", "Let the rules of some or all buckets run again", enableLifecycles),
		lifecycleVerb("pause [BUCKET...]", "Pause the rules; stop all gateways first", pauseLifecycles),
	)
	return cmd
}

// lifecycleAction acts on the named buckets, or on all if there are no names. It returns whether each bucket with rules
// is paused.
type lifecycleAction func(ctx context.Context, pool client.Pool, names []string) (map[string]bool, error)

func lifecycleVerb(use, short string, act lifecycleAction) *cobra.Command {
	var c cluster
	var out output
	cmd := &cobra.Command{Use: use, Short: short, Args: cobra.ArbitraryArgs}
	cmd.RunE = c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, names []string) error {
		paused, err := act(cmd.Context(), pool, names)
		if err != nil {
			return err
		}
		shown := []shownLifecycle{}
		for _, name := range slices.Sorted(maps.Keys(paused)) {
			shown = append(shown, shownLifecycle{name, paused[name]})
		}
		return out.print(cmd, shown, func(w io.Writer) {
			fmt.Fprintln(w, "BUCKET\tLIFECYCLE RULES")
			for _, s := range shown {
				state := "enabled"
				if s.Paused {
					state = "paused"
				}
				fmt.Fprintf(w, "%s\t%s\n", s.Bucket, state)
			}
		})
	})
	c.flags(cmd.Flags())
	out.flag(cmd)
	useEnvironment(cmd)
	return cmd
}

func listLifecycles(ctx context.Context, pool client.Pool, _ []string) (map[string]bool, error) {
	return api.PauseLifecycles(ctx, pool, func(_ string, paused bool) bool { return paused })
}

func enableLifecycles(ctx context.Context, pool client.Pool, names []string) (map[string]bool, error) {
	return setPaused(ctx, pool, names, false)
}

func pauseLifecycles(ctx context.Context, pool client.Pool, names []string) (map[string]bool, error) {
	if err := checkIdle(ctx, pool); err != nil {
		return nil, err
	}
	return setPaused(ctx, pool, names, true)
}

func setPaused(ctx context.Context, pool client.Pool, names []string, pause bool) (map[string]bool, error) {
	all, err := listLifecycles(ctx, pool, nil)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if _, ok := all[name]; !ok {
			return nil, fmt.Errorf("there is no bucket %q with lifecycle rules; zeph-s3 lifecycle lists them", name)
		}
	}
	return api.PauseLifecycles(ctx, pool, func(name string, paused bool) bool {
		if len(names) == 0 || slices.Contains(names, name) {
			return pause
		}
		return paused
	})
}
