// Package daemon contains what the programs zeph-mon and zeph-osd have in common: settings, logs,
// and the start and end of their processes.
//
//	zeph-osd run --id 3 --data /var/lib/zeph/osd.3 --cluster zeph.yaml
//
// A setting is taken from the first of these sources that has it: the command line; the environment
// (--crush-location is ZEPH_CRUSH_LOCATION); the YAML file that --config names, with the names of
// the flags as keys; the default. All errors in the settings are reported together.
//
// The log goes to stderr, as text or as JSON lines. When the daemon starts to serve, it prints one
// line such as "ready osd.3" on stdout. It also writes these files to the data folder:
//
//	pid         its process id
//	addrs.json  its endpoints by name: {"public.control": "tcp://127.0.0.1:41007", …}
//
// After SIGTERM or SIGINT the daemon stops serving and leaves the cluster in an orderly way, which
// takes at most 5 s. With --stop-wait it first continues until the cluster can do without it. A
// second signal ends it at once. The exit code is 0 if the daemon ended on request, 1 if it failed,
// and 2 if the command line is invalid.
//
// The files:
//
//   - main.go, stopwait.go: the start of a program, and its end after a signal
//   - common.go, settings.go, decimal.go, network.go: settings and their sources
//   - folder.go, private.go, monmap.go: the data folder while the daemon uses it, and the last known monitors
//   - fulldisk.go, dup_unix.go, dup_other.go: how a daemon survives a full disk
//   - check.go: questions to a running daemon
//   - memory.go: the memory limit of the process
//   - crash.go: crashes on purpose, for tests
package daemon
