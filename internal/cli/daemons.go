//go:build !windows

package cli

import (
	"zeph/internal/cli/kube"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/run/mondaemon"
	"zeph/internal/run/osddaemon"
)

// daemons maps daemon names to entry points. When invoked under one of these names, the binary runs that daemon.
var daemons = map[string]func() int{"zeph-mon": mondaemon.Main, "zeph-osd": osddaemon.Main, "zeph-kube": kube.Main}

func init() { lab.HasDaemons = true }

// faultsGrace is how long an interrupted command may take to undo the faults that it has injected.
const faultsGrace = chaos.EndTime

func hasChaosToUndo() bool { return chaos.HasChangesToUndo() }
