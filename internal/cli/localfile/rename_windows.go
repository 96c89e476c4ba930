package localfile

import (
	"io/fs"
	"os"
)

// renameOver renames a file over old, which is nil if there is none. Windows does not replace a read-only file, so
// that is made writable first.
func renameOver(from, to string, old fs.FileInfo) error {
	const writable = 0o200
	if old == nil || old.Mode()&writable != 0 {
		return os.Rename(from, to)
	}
	_ = os.Chmod(to, old.Mode()|writable) // if this matters, the rename fails too
	err := os.Rename(from, to)
	if err != nil {
		_ = os.Chmod(to, old.Mode())
	}
	return err
}
