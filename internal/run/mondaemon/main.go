// Package mondaemon implements zeph-mon, the monitor daemon. Together, the monitors maintain the cluster's maps, its
// settings and the list of monitors.
//
//	zeph-mon mkfs    --name a --data DIR --cluster zeph.yaml    create the data directory, once
//	zeph-mon run     --name a --data DIR --cluster zeph.yaml    run the monitor
//	zeph-mon recover --name a --data DIR --cluster zeph.yaml    continue alone when most monitors are lost
//
// Package daemon describes where settings come from, what is logged, and how the process exits.
package mondaemon

import (
	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
)

// Main runs the command with this process's arguments and returns the exit code.
func Main() int { return daemon.Main(Command()) }

// Command returns the root command with all of its subcommands.
func Command() *cobra.Command {
	root := &cobra.Command{
		Use:   "zeph-mon",
		Short: "Zeph's monitor daemon",
		Example: "  zeph-mon new-cluster a=localhost              write zeph.yaml, which all daemons and clients read\n" +
			"  zeph-mon run --mkfs --name a --data mon.a     run the monitor; next, start OSDs with zeph-osd",
		RunE: daemon.OneOf,
	}
	root.AddCommand(clusterCommand(), keysCommand(), mkfsCommand(), runCommand(), recoverCommand(), daemon.CheckCommand("control"))
	return root
}
