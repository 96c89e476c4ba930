package lab

import (
	"os"
	"path/filepath"

	"zeph/internal/run/runninglab"
)

// adoptDir rewrites the paths loaded from lab.json so that they point into dir, the directory that the file was read
// from. If dir is a copy of another lab's directory, the recorded processes, faults, ports and group ids belong to the
// original lab, so adoptDir resets them.
func (s *state) adoptDir(dir string) error {
	now, err := runninglab.FolderIDOf(dir)
	if err != nil {
		return err
	}
	copied := s.Home != now
	if s.Home == (runninglab.FolderID{}) { // lab.json was written by an older release that did not record Home
		copied = len(s.Daemons) > 0 && !sameDir(filepath.Dir(s.Daemons[0].Folder), dir)
	}
	s.Home = now
	for _, d := range s.Daemons {
		d.Folder = filepath.Join(dir, d.Name)
		if d.Twin != nil {
			d.Twin.Folder = twinDir(d)
		}
	}
	for _, d := range s.beside() {
		d.Folder = filepath.Join(dir, d.Name)
	}
	if copied {
		s.becomeCopy()
	}
	return nil
}

// sameDir reports whether two paths refer to the same directory.
func sameDir(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// becomeCopy turns a copied lab into an independent one. Both clusters have the same fsid, and the copied osdmap still
// lists the original daemons' addresses. The copy therefore gets a new CopyID, which makes its daemons ignore the
// original lab's daemons.
func (s *state) becomeCopy() {
	s.CopyID = newUUID()
	s.Page = nil
	s.clearRules()
	if s.Groups != 0 {
		s.Groups = newGroups()
	}
	if s.S3 != nil {
		s.S3.setExited(Stopped)
		s.S3.Addresses = noAddresses(s3Kind)
	}
	for _, d := range s.Daemons {
		if d.State == Running || d.State == Paused {
			d.setExited(Stopped)
		}
		d.Pid, d.Began, d.Strace, d.StraceBegan, d.Twin = 0, "", 0, "", nil
		d.Addresses = noAddresses(d.Kind)
	}
}
