// Package cli implements zeph, the command-line tool for objects, cluster administration and offline tools.
//
// Results go to stdout and messages to stderr. The exit code is 0 on success, 1 on failure and 2 for a usage error;
// docs/use/cli.md lists the others.
//
// This package assembles the command tree (root.go, help.go) and handles startup, interrupts and exit (main.go). The
// commands themselves are in its subpackages:
//
//	clustercmd  status, health, df, osd, pool, pg, mon, config, log, …   cluster administration
//	objectcmd   put, get, ls, rm, xattr, omap, bench, …                  object operations
//	authcmd     auth, whoami, login, logout, audit                       keys, logins, the audit log
//	crushcmd    crush, place                                             CRUSH maps and placements
//	whatif      whatif, and the summary before a change                  what a change would move
//	simcmd      sim                                                      the simulator
//	labcmd      lab, s3, chaos                                           experiments with real processes
//	learncmd    learn                                                    lessons, and labs for students
//	servecmd    serve                                                    the web UI and metrics
//	cephcmd     ceph, rados                                              Ceph-compatible command lines
//
// The command packages are built on these shared packages:
//
//	mapinput    loads maps from files or from the cluster
//	app         one invocation: streams, global flags, the connection, --watch, the exit code
//	localfile   output files and file errors
//	cmdline     command groups, arguments and flags; errors with advice
//	render      results as text, JSON or YAML
//
// Command packages import the shared packages, and each shared package imports only those listed below it. Command
// packages do not import each other, with these exceptions: clustercmd and crushcmd use whatif, cephcmd uses
// clustercmd, simcmd uses whatif and cephcmd, labcmd uses clustercmd and simcmd, and learncmd uses durabilitycmd. No
// subpackage imports cli.
//
// Within each package, a command lives in the file of the same name, such as clustercmd/osd.go for "zeph osd". Files
// such as clustercmd/pg_text.go format human-readable output.
//
// End-to-end tests of command lines are in this package, so that only one test binary starts clusters. Most are scripts
// in testdata. Unit tests are next to the code they test.
package cli
