// Package private keeps other users from reading a secret in the file that a command's output is redirected to.
//
// The shell creates that file with default permissions before the command starts, so the command can only narrow them.
// This does not lock out a process that has already opened the file, and it cannot reach a file at the end of a pipe.
package private

import (
	"io"
	"io/fs"
	"os"
)

// Output restricts w to its owner if it is a regular file. Call it before writing a secret to w.
func Output(w io.Writer) { Restrict(w, 0o700) }

// Restrict clears the permission bits of w that are not in limit, if w is a regular file. It leaves terminals, pipes
// and devices alone. It ignores errors, because some file systems have no modes, and the output must still arrive
// there.
func Restrict(w io.Writer, limit fs.FileMode) {
	switch f := w.(type) {
	case Restricter:
		f.Restrict(limit)
	case *os.File:
		info, err := f.Stat()
		if err == nil && info.Mode().IsRegular() && info.Mode().Perm()&^limit != 0 {
			_ = f.Chmod(info.Mode().Perm() & limit)
		}
	}
}

// Restricter is an output that manages the mode of its file itself.
type Restricter interface {
	Restrict(limit fs.FileMode)
}
