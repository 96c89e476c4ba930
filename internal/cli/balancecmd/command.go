// Package balancecmd implements the commands that are built on package balance: "zeph balancer", "zeph osd upmap" and
// "zeph pool autoscale-status". The read-only commands work on a running cluster and on dumps from Zeph or Ceph.
package balancecmd

import (
	"context"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
)

// Command returns "zeph balancer".
func Command(a *app.App) *cobra.Command {
	return cmdline.Group("balancer", "Even out how full the OSDs are, on Zeph or on the dumps of a Ceph cluster",
		evalCommand(a), optimizeCommand(a), holdCommand(a),
		switchCommand(a, "on", "Let the monitors balance the cluster continuously, a few moves at a time"),
		switchCommand(a, "off", "Stop the automatic balancer; its upmaps stay"),
		modeCommand(a), statusCommand(a),
	)
}

// compute runs a computation that has no side effects, and abandons it if the context is done first.
func compute[T any](ctx context.Context, f func() T) (T, error) {
	done := make(chan T, 1)
	go func() { done <- f() }()
	select {
	case v := <-done:
		return v, nil
	case <-ctx.Done():
		var none T
		return none, context.Cause(ctx)
	}
}
