// Package osddaemon implements zeph-osd, the daemon that stores objects on one disk as one of a cluster's OSDs.
//
//	zeph-osd add /srv/disk1 /srv/disk2                     create OSDs with new ids, and start them with systemd
//	zeph-osd mkfs --id 3 --data DIR --cluster zeph.yaml    create an empty store, once
//	zeph-osd run  --id 3 --data DIR --cluster zeph.yaml    serve it
//	zeph-osd export-maps --data DIR                        write what zeph-mon recover needs
//	zeph-osd store inspect --data DIR                      inspect the store of a stopped OSD; fsck, stats, compact
//	zeph-osd bench --data DIR                              measure a disk, and a store on it
//
// Package daemon describes where settings come from, what is logged, and how the process exits.
package osddaemon

import (
	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
)

// Main runs the command with this process's arguments and returns the exit code.
func Main() int { return daemon.Main(Command()) }

// Command returns the root command with all of its subcommands.
func Command() *cobra.Command {
	root := &cobra.Command{
		Use:     "zeph-osd",
		Short:   "Zeph's object storage daemon (OSD)",
		Example: runExample,
		RunE:    daemon.OneOf,
	}
	root.AddCommand(addCommand(), mkfsCommand(), runCommand(), exportCommand(), storeCommand(), benchCommand(), daemon.CheckCommand("public.control"))
	return root
}
