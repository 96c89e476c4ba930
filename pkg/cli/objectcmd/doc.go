// Package objectcmd has the commands that work on objects. They use the client library, as any other program would.
//
// --timeout limits each operation, but not a whole command. A command for many objects continues after an error, and reports
// all errors at its end.
//
//	commands.go                           the list of commands
//	target.go                             POOL/NAME, and what all commands share
//	put.go, get.go, range.go              whole objects, and parts of them
//	object.go                             stat, rm, append, cas, gc
//	copy.go                               cp of an object, a prefix or a pool
//	ls.go, du.go, xattr.go                listings, space, xattrs and omaps
//	folder.go, filenames.go               puts and gets of whole folders, and the file of each object
//	inputfile.go                          files that are stored
//	parallel.go, progress.go              work on many objects, and the progress bar
//	bench.go, bench_run.go                "zeph bench" and its measurement
//	trace.go                              where the time of one operation goes
package objectcmd
