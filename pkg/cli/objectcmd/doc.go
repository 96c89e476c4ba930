// Package objectcmd implements the object commands. They use the client library like any other program.
//
// --timeout applies to each operation, not to the whole command. A command that handles many objects continues after an
// error and reports every error by the time it exits.
//
//	commands.go                           the list of commands
//	target.go                             POOL/NAME parsing and shared helpers
//	order.go                              advice for arguments in the wrong order
//	put.go, get.go, range.go              whole objects and byte ranges
//	object.go                             stat, rm, append, cas, gc
//	copy.go                               cp of an object, a prefix or a pool
//	rollback.go                           snap rollback
//	archive.go, snap_diff.go              pool export, import and copy; snap diff
//	ls.go, du.go, xattr.go                listings, space, xattrs and omaps
//	watch.go                              watch, notify, watchers
//	folder.go, filenames.go               put and get of directories; mapping object names to files
//	sync.go, sync_file.go, patterns.go    sync: a whole run, one file, and --exclude
//	inputfile.go                          input files
//	parallel.go, progress.go              concurrent work on many objects, and the progress bar
//	bench.go, bench_run.go                "zeph bench"
//	trace.go                              the latency breakdown of one operation
package objectcmd
