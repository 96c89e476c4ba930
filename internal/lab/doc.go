// Package lab runs a Zeph cluster as processes on this machine, with all of its data under one directory.
//
//	DIR/zeph.yaml   the cluster file: the fsid and the monitors' addresses
//	DIR/lab.json    the lab's state: names, pids, addresses, directories (see Daemon)
//	DIR/cuts/       the list of injected faults; see package fault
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
package lab
