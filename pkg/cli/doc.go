// Package cli is the program zeph, the command line of Zeph: objects, the cluster, and tools that need no cluster.
//
// Results go to stdout, messages to stderr. The exit code is 0 if the command succeeded, 1 if it failed, and 2 if the
// command line was invalid; docs/use/cli.md has all of them.
//
// This package puts the commands together (root.go), and handles the start, interrupts and the exit (main.go). The commands
// are in the packages below it:
//
//	clustercmd  status, health, df, osd, pool, pg, mon, config, log, …   shows and changes a running cluster
//	objectcmd   put, get, ls, rm, xattr, omap, bench, …                  works on objects
//	authcmd     auth, whoami, login, logout, audit                       keys, logins, the audit log
//	crushcmd    crush, place                                             CRUSH maps and placements
//	whatif      whatif, and the summary before a change                  what a change would move
//	simcmd      sim                                                      the simulator
//	labcmd      lab, s3, chaos, learn, serve                             experiments with real processes
//	cephcmd     ceph, rados                                              command lines of Ceph
//
// They share a base:
//
//	mapinput    maps from files, or from the cluster
//	app         one run: streams, global flags, the connection, --watch, the exit code
//	localfile   files that commands write, and errors about files
//	cmdline     groups, arguments and flags; errors with advice
//	render      results as text, JSON or YAML
//
// Imports point down in the second list, and from the first list to the second. Four packages of commands also use another:
// clustercmd and crushcmd use whatif, cephcmd uses clustercmd, and labcmd uses clustercmd and simcmd. No package imports cli.
//
// In each package, a noun or verb has a file of the same name, such as clustercmd/osd.go for "zeph osd". A file that ends in
// _text.go formats results for people.
//
// Tests of whole command lines are in this package, so that only one test program starts clusters. Most are scripts in
// testdata. Tests of single functions are beside their code.
package cli
