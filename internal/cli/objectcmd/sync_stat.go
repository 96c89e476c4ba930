package objectcmd

import (
	"io/fs"
	"time"

	"zeph/internal/disk/filestat"
)

// A download leaves its mark on a file's mode, through the umask and the directories of the destination. An upload must
// not take that for a change by the user, or a sync down and up again would make every object private.

// coarsestTime is the resolution of modification times on FAT.
const coarsestTime = 2 * time.Second

// hasSameStat reports whether the destination's time and mode can stay as they are, if it has the source's content.
func (s *syncer) hasSameStat(p *filePair, stored filestat.Stat) bool {
	if s.upload && s.isPrivateByDefault(p, stored) {
		return true // the time cannot be stored without a mode
	}
	modified := p.file.modified()
	if modified.Equal(stored.Modified) && s.hasSameMode(p, stored) {
		return true
	}
	closeInTime := modified.Sub(stored.Modified).Abs() < coarsestTime
	return closeInTime && !s.modes.stores(s.local(p.path), p.file)
}

// hasSameMode reports whether the destination's mode can stay as it is.
func (s *syncer) hasSameMode(p *filePair, stored filestat.Stat) bool {
	if !s.upload {
		mode := statOfFile(p.file).Mode
		return !stored.HasMode || mode == stored.Mode || mode == s.modeFor(p, stored)
	}
	ours := s.statToStore(p, stored)
	if stored.IsCurrent || ours.IsPrivate() {
		return stored.HasMode && ours.Mode == stored.Mode
	}
	return true
}

// modeFor returns the mode that a download gives a pair's file. An outdated stored mode only narrows the file's own.
func (s *syncer) modeFor(p *filePair, stored filestat.Stat) fs.FileMode {
	if stored.IsCurrent {
		return stored.Mode | s.dirs.shielded(p.path)
	}
	return (statOfFile(p.file).Mode & stored.Limit()) | s.dirs.shielded(p.path)
}

// statToStore returns what an upload records of a file whose object exists. The file's directories do not take
// away bits that are already stored, and the stored mode stays if the file system has no modes.
func (s *syncer) statToStore(p *filePair, stored filestat.Stat) filestat.Stat {
	stat := s.dirs.statOf(p.path, p.file)
	if !stored.HasMode || stored.Mode == stat.Mode {
		return stat
	}
	stat.Mode |= statOfFile(p.file).Mode & stored.Mode
	if stat.Mode != stored.Mode && !s.modes.stores(s.local(p.path), p.file) {
		stat.Mode = stored.Mode
	}
	return stat
}

// isPrivateByDefault reports whether an upload would make an object without a current mode more private, although only
// a umask and the directories keep users from reading its file.
func (s *syncer) isPrivateByDefault(p *filePair, stored filestat.Stat) bool {
	if stored.IsCurrent {
		return false
	}
	ours := s.statToStore(p, stored)
	keepsMode := stored.HasMode && ours.Mode == stored.Mode
	widensMode := ours.Mode&^stored.Limit() != 0
	if !ours.IsPrivate() || keepsMode || widensMode {
		return false
	}
	readers := 0o044 & stored.Limit()
	// A download has its object's time or a later one, so the umask says nothing about an older file.
	if mayBeDownload := stored.Modified.Sub(p.file.modified()) < coarsestTime; mayBeDownload {
		readers &^= s.umask
	}
	return s.hasDefaultMode(p) || statOfFile(p.file).Mode&readers == readers
}

// noteDefaultMode remembers that only the umask has made a downloaded file more private than its object, because the
// upload may run under another umask.
func (s *syncer) noteDefaultMode(p *filePair, stored filestat.Stat) {
	if stored.IsCurrent {
		return
	}
	if key, mode := s.modeKey(p); 0o044&stored.Limit()&^mode != 0 {
		s.sums.put(key, 0)
	}
}

// hasDefaultMode reports whether noteDefaultMode has seen a pair's file as it is now.
func (s *syncer) hasDefaultMode(p *filePair) bool {
	if !statOfFile(p.file).IsPrivate() {
		return false
	}
	key, _ := s.modeKey(p)
	_, ok := s.sums.get(key)
	return ok
}

// modeKey returns a key that a chmod of a pair's file changes, and the file's mode. The key is zero if there is no file.
func (s *syncer) modeKey(p *filePair) (sumKey, fs.FileMode) {
	info, _ := lstat(s.local(p.path))
	if info == nil {
		return 0, 0
	}
	inode, changed := inodeAndChangeTime(info)
	return hashKey("mode "+p.path, uint64(info.Mode()), uint64(info.ModTime().UnixNano()), uint64(changed.UnixNano()), inode), info.Mode()
}
