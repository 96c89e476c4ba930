// Package daemon contains what zeph-mon and zeph-osd have in common: settings, logging, startup and shutdown.
//
//	zeph-osd run --id 3 --data /var/lib/zeph/osd.3 --cluster zeph.yaml
//
// Each setting comes from the first of these sources that provides it: the command line; the environment
// (--crush-location is ZEPH_CRUSH_LOCATION); the YAML file named by --config, whose keys are the flag names; the
// default. All errors in the settings are reported together.
//
// The log goes to stderr, as text or as JSON lines. When the daemon starts serving, it prints one line such as "ready
// osd.3" on stdout. It also writes these files to the data directory:
//
//	pid         its process id
//	addrs.json  its endpoints by name: {"public.control": "tcp://127.0.0.1:41007", …}
//
// On SIGTERM or SIGINT the daemon stops serving and leaves the cluster gracefully, which takes at most 5 s. With
// --stop-wait it first keeps running until the cluster no longer needs it. A second signal makes it exit immediately.
// The exit code is 0 after a requested shutdown, 1 after a failure, and 2 if the command line is invalid.
//
// The files:
//
//   - main.go, stopwait.go: startup, and shutdown after a signal
//   - common.go, settings.go, decimal.go, network.go: settings and their sources
//   - folder.go, private.go, monmap.go: the data directory while the daemon uses it, and the last known monitors
//   - fulldisk.go, dup_unix.go, dup_other.go: how a daemon survives a full disk
//   - check.go: querying a running daemon
//   - memory.go, headroom.go: the memory limit of the process, and how often it collects garbage
//   - profile.go, profile_unix.go, profile_other.go: CPU and heap profiles of a running daemon
//   - crash.go: deliberate crashes, for tests
package daemon
