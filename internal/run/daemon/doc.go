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
package daemon
