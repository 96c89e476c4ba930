package lab

import (
	"os"
	"path/filepath"

	"zeph/internal/disk/durable"
)

// noteFile returns the path of the file that holds Options.Note. The note is not stored in lab.json because older
// releases reject unknown keys in that file.
func (l *Lab) noteFile() string { return filepath.Join(l.dir, "lab.note") }

// Note returns the Options.Note with which the lab was created, or "" if there is none.
func (l *Lab) Note() string {
	text, _ := os.ReadFile(l.noteFile())
	return string(text)
}

// writeNote saves the note of a new lab.
func (u *startup) writeNote() error {
	if !u.isNew || u.opts.Note == "" {
		return nil
	}
	return durable.WriteFile(u.l.noteFile(), []byte(u.opts.Note), 0o644)
}
