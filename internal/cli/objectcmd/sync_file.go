package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/cli/localfile"
	"zeph/internal/disk/blocking"
	"zeph/internal/disk/filestat"
	"zeph/pkg/client"
)

func (s *syncer) fileError(p *filePair, err error) error {
	if err == nil {
		return nil
	}
	return localfile.Error(client.QuoteName(s.local(p.path)), localfile.Cause(err))
}

// compare reports whether a pair that exists on both sides has the same content, and whether it also has the same time
// and mode, as far as its file system can store them.
func (s *syncer) compare(ctx context.Context, p *filePair, object *client.State) (sameData, sameStat bool, err error) {
	if uint64(p.file.size) != object.Size {
		return false, false, nil
	}
	blocking.Do(func() { sameStat = s.hasSameStat(p, statOfObject(object)) })
	mustRead, err := s.mustRead(ctx, object)
	if err != nil {
		return false, false, err
	}
	sameData, err = s.sameContent(ctx, p, object, mustRead)
	return sameData, sameStat, err
}

// mustRead reports whether only an object's data can show that it matches its file. The stored size, time and checksum
// outlast the loss of that data.
func (s *syncer) mustRead(ctx context.Context, object *client.State) (bool, error) {
	if s.checksum || object.Corrupt {
		return true, nil
	}
	if !object.Striped {
		return false, nil
	}
	err := s.p.Probe(ctx, object.Name)
	if errors.Is(err, client.ErrDamaged) {
		return true, nil
	}
	return false, err
}

// sameContent compares a file with an object's stored checksum, or with its data if mustRead is set.
func (s *syncer) sameContent(ctx context.Context, p *filePair, object *client.State, mustRead bool) (bool, error) {
	sum, err := blocking.Get(func() (string, error) { return s.sumOfFile(ctx, p) })
	if !s.upload && errors.Is(err, fs.ErrPermission) { // a download can replace a file that it may not read
		return false, nil
	}
	sumDecides := object.Sum != "" && (sum != object.Sum || !mustRead)
	if err != nil || sumDecides {
		return err == nil && sum == object.Sum, err
	}
	// An object that was appended to has no stored checksum.
	if cached, ok := s.sums.get(s.objectKey(object.Info)); ok && !mustRead {
		return sum == sumText(cached), nil
	}
	hash := xxhash.New()
	read, err := s.p.GetTo(ctx, p.object, hash)
	if err == nil && read.Sum == "" {
		s.sums.put(s.objectKey(read), hash.Sum64())
	}
	return sum == sumText(hash.Sum64()), err
}

// sumText formats a checksum as client.Info does.
func sumText(sum uint64) string { return fmt.Sprintf("%016x", sum) }

// sumOfFile returns the checksum of a pair's file, which it reads unless the cache has it.
func (s *syncer) sumOfFile(ctx context.Context, p *filePair) (string, error) {
	f, err := os.Open(s.local(p.path))
	if err != nil {
		return "", markMissing(s.fileError(p, err))
	}
	defer f.Close()
	key := s.sums.fileKey(p.path, f)
	if sum, ok := s.sums.get(key); ok && !s.checksum {
		return sumText(sum), nil
	}
	defer context.AfterFunc(ctx, func() { f.Close() })() // interrupts the copy
	sum, err := checksum(f)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil {
		return "", s.fileError(p, err)
	}
	s.sums.put(key, sum)
	return sumText(sum), nil
}

// uploadFile makes an object match its file.
func (s *syncer) uploadFile(ctx context.Context, p *filePair) (syncAction, error) {
	// Open the file even if it is unchanged, because --delete requires that all of the source is readable.
	in, err := openInput(ctx, s.a, s.local(p.path))
	if err != nil {
		return unchanged, markMissing(err)
	}
	defer in.Close()
	if in.was == nil {
		return unchanged, s.fileError(p, errors.New("it is no longer a regular file"))
	}
	p.file = recordOf(in.was)
	var stat filestat.Stat
	blocking.Do(func() { stat = s.dirs.statOf(p.path, p.file) })
	if p.listed {
		object, err := s.p.State(ctx, p.object)
		var sameData, sameStat bool
		if err == nil {
			blocking.Do(func() { stat = s.statToStore(p, statOfObject(object)) })
			sameData, sameStat, err = s.compare(ctx, p, object)
		}
		switch {
		case errors.Is(err, client.ErrNotFound), errors.Is(err, client.ErrDamaged):
		case err != nil:
			return unchanged, err
		case sameData && sameStat:
			return unchanged, nil
		case sameData && object.Sum != "": // without a checksum, the attribute would not be valid
			return updated, s.setStat(ctx, object.Info, stat)
		}
	}
	p.size = uint64(in.size)
	if s.result.DryRun {
		return uploaded, nil
	}
	opt := client.PutOptions{Progress: s.fails.bar.Add, SumXattrs: attrOf(stat)}
	var key sumKey
	blocking.Do(func() { key = s.sums.fileKey(p.path, in.file) })
	info, err := s.p.Put(ctx, p.object, in.sized(), opt)
	if err != nil {
		return unchanged, err
	}
	if stored, err := strconv.ParseUint(info.Sum, 16, 64); err == nil {
		s.sums.put(key, stored)
	}
	warnOfDiscarded(s.fails.a, s.p, info)
	p.size = info.Size
	return uploaded, nil
}

// setStat records a file's time and mode in an object, unless the object has changed in the meantime.
func (s *syncer) setStat(ctx context.Context, object client.Info, stat filestat.Stat) error {
	if s.result.DryRun {
		return nil
	}
	_, err := s.p.Apply(ctx, object.Name, new(client.Write).IsVersion(object.Version).SetXattr(filestat.Attr, stat.Encode(object.Sum)))
	return err
}

// download makes a file match its object.
func (s *syncer) download(ctx context.Context, p *filePair) (syncAction, error) {
	if !p.file.exists && !s.result.DryRun { // there is nothing to compare
		return s.fetch(ctx, p, true)
	}
	var hasDefaultMode bool
	blocking.Do(func() { hasDefaultMode = s.hasDefaultMode(p) })
	object, err := s.p.State(ctx, p.object)
	if err == nil && p.file.exists {
		err = blocking.Call(func() error { return s.refreshFile(p) })
	}
	var sameData, sameStat bool
	if err == nil && p.file.exists {
		sameData, sameStat, err = s.compare(ctx, p, object)
	}
	if err != nil || (sameData && sameStat) {
		return unchanged, err
	}
	p.size = object.Size
	needsNewFile := !sameData || p.file.hasLinks // the time and mode of a file also belong to its other names
	switch {
	case needsNewFile && s.result.DryRun:
		return fetched, nil
	case needsNewFile:
		return s.fetch(ctx, p, hasDefaultMode || !p.file.exists)
	case s.result.DryRun:
		return updated, nil
	}
	return blocking.Get(func() (syncAction, error) { return s.updateFile(p, statOfObject(object), hasDefaultMode) })
}

// updateFile gives a file that has its object's content the object's time and mode.
func (s *syncer) updateFile(p *filePair, stored filestat.Stat, hasDefaultMode bool) (syncAction, error) {
	if err := s.checkListed(p); err != nil {
		return unchanged, s.fileError(p, err)
	}
	hasTime, err := s.applyStat(p, s.local(p.path), stored)
	if !hasTime {
		return unchanged, s.fileError(p, err)
	}
	if hasDefaultMode {
		s.noteDefaultMode(p, stored)
	}
	return updated, nil
}

// fetch downloads a pair's object into a new file. hasDefaultMode is false if that inherits a mode that the user may
// have chosen.
func (s *syncer) fetch(ctx context.Context, p *filePair, hasDefaultMode bool) (syncAction, error) {
	var stored filestat.Stat
	f := download{object: p.object, to: s.local(p.path)}
	f.shielded = func() fs.FileMode { return s.dirs.shielded(p.path) }
	f.check = func() error { return s.checkListed(p) }
	f.finish = func(path string, object *client.State) error {
		stored = statOfObject(object)
		stat := stored
		stat.HasMode = stat.IsCurrent // otherwise it is enough that the file has been created within the limit
		_, err := s.applyStat(p, path, stat)
		return err
	}
	if s.delete && errors.Is(blocking.Call(f.check), syscall.EISDIR) {
		blocking.Do(func() { _ = syscall.Rmdir(f.to) }) // it is empty, or else the download fails
	}
	info, err := s.dest.fetch(ctx, s.p, f, s.fails.bar)
	if err == nil && hasDefaultMode {
		blocking.Do(func() { s.noteDefaultMode(p, stored) })
	}
	p.size = info.Size
	return fetched, err
}

// refreshFile checks that the listing still describes the file of a download, because its size, time and mode are
// compared. A file that has been removed is downloaded again.
func (s *syncer) refreshFile(p *filePair) error {
	now, err := lstat(s.local(p.path))
	if err == nil {
		err = stillIs(now, p.file)
	}
	if err == nil && now == nil {
		p.file = fileRecord{}
	}
	return s.fileError(p, err)
}

// applyStat gives a pair's file, which is at path, its object's mode and time, as far as the file system allows. It
// reports whether it has set the time.
func (s *syncer) applyStat(p *filePair, path string, stat filestat.Stat) (bool, error) {
	var modeErr error
	if stat.HasMode {
		modeErr = os.Chmod(path, s.modeFor(p, stat))
	}
	timeErr := os.Chtimes(path, time.Time{}, stat.Modified)
	if modeErr == nil && timeErr == nil {
		return true, nil
	}
	if timeErr != nil && !localfile.IsNotAllowed(timeErr) {
		return false, timeErr
	}
	// Where other files take a mode, the cause is this file, which may belong to another user.
	if modeErr != nil {
		if info, _ := lstat(path); info == nil || s.modes.stores(path, recordOf(info)) {
			return false, modeErr
		}
	}
	s.dest.hasFixedModes.Store(true)
	return timeErr == nil, nil
}
