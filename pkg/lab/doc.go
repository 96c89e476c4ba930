// Package lab runs a Zeph cluster as processes on this machine, with all of its data under one directory.
//
//	DIR/zeph.yaml   the cluster file: the fsid and the monitors' addresses
//	DIR/lab.json    the lab's state: names, pids, addresses, directories (see Daemon)
//	DIR/cuts/       the peers that each daemon is partitioned from, unless the lab has a packet filter
//	DIR/lab.lock    held while a process changes any of the above
//	DIR/mon.a/      a monitor's data, stderr (log) and stdout
//	DIR/osd.0/      the same for an OSD
//
// The lab opens each listening socket itself and passes the descriptor to the daemon, so two daemons never race for a
// port. A restarted monitor gets its old ports if they are free, because the cluster file lists them. A restarted OSD
// gets new ports and reports them to the monitors.
//
// Daemons run in their own sessions and outlive the process that started them. The lab identifies a process by its pid,
// start time and working directory, so it never signals an unrelated process that has reused the pid.
//
// The directory's contents take precedence over lab.json, which may be stale. If startup is interrupted, the next
// startup creates whatever is missing. A copy of the directory is a separate lab.
//
// A Lab is just the path of a directory. Each call takes the lock, reads lab.json, does its work and writes the file
// back, so several processes can share a lab.
//
// Starting and stopping:
//
//	up.go, up_finish.go     Up: starts all daemons, configures the cluster, waits until it is healthy
//	up_resume.go            Up on an existing lab: waits until it serves, then prints its warnings
//	options.go              the options of Up
//	lab.go, state.go        Lab: opens, lists, stops and removes labs; lab.json
//	keep.go, init.go        supervises a lab in the foreground, including as a container's init process
//	page.go                 the web UI process
//	s3.go, s3_keys.go       the S3 gateway process
//	beside.go               code shared by those two sidecars
//	not_started.go          daemons that Up skips: removed monitors, missing directories
//	copy.go                 turns a copied directory into a separate lab
//	launch.go, sockets.go   starts one daemon with its sockets
//	signal.go               signaling processes
//	registered.go           the user's running labs (pkg/lab/running finds them)
//	scratch.go              throwaway labs for tests and benchmarks
//
// Faults:
//
//	control.go, restart.go  killing, stopping, pausing and restarting daemons; adding OSDs
//	cut.go, filter.go       partitions (cuts) and their packet filter rules
//	gates.go                partitions without a packet filter
//	group_ids.go            how the packet filter identifies daemons that share an address
//	network.go              one network namespace per daemon, with a router between them
//	delay.go, queue_*.go    delayed and throttled packets
//	hang.go                 hung, slow and failing disks
//	repeater.go             a proxy that duplicates messages
//	replace.go, twin.go     an empty disk; a second OSD running from a copied directory
package lab
