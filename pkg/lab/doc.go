// Package lab runs a Zeph cluster as processes on this machine, with all its data below one folder.
//
//	DIR/zeph.yaml   the cluster file: fsid and addresses of the monitors
//	DIR/lab.json    the lab's state: names, pids, addresses, folders (see Daemon)
//	DIR/lab.lock    locked while a program changes any of that
//	DIR/mon.a/      data of a monitor, its stderr (log) and its stdout
//	DIR/osd.0/      the same for an OSD
//
// The lab opens each listening socket itself, and passes it to the daemon as an open descriptor. So a port is never used
// twice. A restarted monitor gets its old ports if they are free, because the cluster file names them. An OSD gets new
// ports, and announces them.
//
// Daemons run in sessions of their own, and outlive the program that started them. The lab identifies a process by its pid,
// its start time and the folder that it works in. So it never sends a signal to another process that got the same pid.
//
// The content of the folder counts more than lab.json, which may be outdated. If a start was interrupted, the next one
// makes what is missing. A copied folder is a separate lab.
//
// A Lab is only the name of a folder. Each call reads lab.json, works under the lock, and writes the file again. So several
// programs can use the same lab.
//
// Starting and stopping:
//
//	up.go, up_finish.go     Up: starts all daemons, configures the cluster, waits until it is healthy
//	up_resume.go            Up of an existing lab: waits until it serves, and prints its warnings
//	options.go              the options of Up
//	lab.go, state.go        Lab: opens, lists, ends and removes labs; lab.json
//	keep.go, init.go        keeps a lab running until a signal arrives, also as the first process in a container
//	page.go                 the process that shows the lab to browsers
//	s3.go, s3_keys.go       the process that serves S3
//	beside.go               what these two processes have in common
//	not_started.go          daemons that Up leaves out: removed monitors, missing folders
//	copy.go                 makes a separate lab of a copied folder
//	launch.go, sockets.go   starts one daemon with its sockets
//	signal.go               signals to processes
//	registered.go           which labs of the user run (pkg/lab/running finds them)
//	scratch.go              labs for one run of a test program
//
// Faults:
//
//	control.go, restart.go  killed, stopped, paused and restarted daemons; new OSDs
//	cut.go, filter.go       cuts, and the packet filter's rules for them
//	group_ids.go            how the packet filter identifies daemons that share an address
//	network.go              a network namespace for each daemon, and a router between them
//	delay.go, queue_*.go    delayed and throttled packets
//	hang.go                 disks that hang, are slow or fail
//	repeater.go             a proxy that sends messages twice
//	replace.go, twin.go     an empty disk, a second OSD from a copied folder
package lab
