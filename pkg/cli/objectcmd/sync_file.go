package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/cli/localfile"
	"zeph/pkg/client"
)

// statAttr is the attribute that holds a file's permissions, its modification time and its checksum, as in
// "0644 1700000000.123456789 f15915c6f8b56754". A put keeps an object's attributes, so the checksum is needed to tell
// whether the rest still describes the data.
const statAttr = "file.stat"

// coarsestTime is the resolution of modification times on FAT.
const coarsestTime = 2 * time.Second

// fileStat is what a sync preserves of a file, besides its content.
type fileStat struct {
	mode     fs.FileMode
	modified time.Time
	known    bool // if false, the object has no valid statAttr, and modified is the object's own time
}

func statOfFile(f fileRecord) fileStat {
	mode := f.mode.Perm()
	if onWindows { // every writable file shows 0666, which on another system would let all users write it
		mode &^= 0o022
	}
	return fileStat{mode, f.modified(), true}
}

func (f fileStat) attr(sum string) []byte {
	return fmt.Appendf(nil, "%04o %d.%09d %s", uint32(f.mode), f.modified.Unix(), f.modified.Nanosecond(), sum)
}

func statOfObject(info client.Info, attr []byte) fileStat {
	var mode uint32
	var seconds, nanos int64
	fmt.Sscanf(string(attr), "%o %d.%d", &mode, &seconds, &nanos)
	if f := (fileStat{fs.FileMode(mode).Perm(), time.Unix(seconds, nanos), true}); info.Sum != "" && string(f.attr(info.Sum)) == string(attr) {
		return f
	}
	return fileStat{modified: info.Modified}
}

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
	ours, theirs := statOfFile(p.file), statOfObject(object.Info, object.Xattrs[statAttr])
	sameTime := ours.modified.Equal(theirs.modified)
	sameMode := ours.mode == theirs.mode || !theirs.known
	closeInTime := ours.modified.Sub(theirs.modified).Abs() < coarsestTime
	sameStat = (sameTime && sameMode) || (closeInTime && !s.modes.stores(s.local(p.path), p.file))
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
	sum, err := s.sumOfFile(ctx, p)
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
	hash := xxhash.New()
	_, err = io.Copy(hash, f)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil {
		return "", s.fileError(p, err)
	}
	s.sums.put(key, hash.Sum64())
	return sumText(hash.Sum64()), nil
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
	stat := statOfFile(p.file)
	if p.listed {
		object, err := s.p.State(ctx, p.object)
		var sameData, sameStat bool
		if err == nil {
			stored := statOfObject(object.Info, object.Xattrs[statAttr])
			if stored.known && stored.mode != stat.mode && !s.modes.stores(s.local(p.path), p.file) {
				stat.mode = stored.mode
			}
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
	// For a small file, a second read costs less than a second write.
	opt, sum := client.PutOptions{Progress: s.fails.bar.Add}, ""
	if in.size <= client.PieceSize {
		if sum, err = s.sumOfFile(ctx, p); err != nil {
			return unchanged, err
		}
		opt.Xattrs = map[string][]byte{statAttr: stat.attr(sum)}
	}
	key := s.sums.fileKey(p.path, in.file)
	info, err := s.p.Put(ctx, p.object, in, opt)
	if err != nil {
		return unchanged, err
	}
	if stored, err := strconv.ParseUint(info.Sum, 16, 64); err == nil && sum == "" {
		s.sums.put(key, stored)
	}
	warnOfDiscarded(s.fails.a, s.p, info)
	p.size = info.Size
	if info.Sum != sum {
		err = s.setStat(ctx, info, stat)
	}
	return uploaded, err
}

// setStat records a file's time and mode in an object, unless the object has changed in the meantime.
func (s *syncer) setStat(ctx context.Context, object client.Info, stat fileStat) error {
	if s.result.DryRun {
		return nil
	}
	_, err := s.p.Apply(ctx, object.Name, new(client.Write).IsVersion(object.Version).SetXattr(statAttr, stat.attr(object.Sum)))
	return err
}

// download makes a file match its object.
func (s *syncer) download(ctx context.Context, p *filePair) (syncAction, error) {
	object, err := s.p.State(ctx, p.object)
	if err == nil && p.file.exists {
		err = s.refreshFile(p)
	}
	var sameData, sameStat bool
	if err == nil && p.file.exists {
		sameData, sameStat, err = s.compare(ctx, p, object)
	}
	if err != nil || (sameData && sameStat) {
		return unchanged, err
	}
	action, info, to := updated, object.Info, s.local(p.path)
	if sameData { // the time and mode of a file with hard links also belong to its other names
		sameData = !p.file.hasLinks
	}
	p.size = info.Size
	if !sameData {
		action = fetched
	}
	if s.result.DryRun {
		return action, nil
	}
	// The object may be replaced before it is read, so its attribute is validated against what was read.
	var hasTime bool
	finish := func(path string, info client.Info) (err error) {
		hasTime, err = s.applyStat(path, statOfObject(info, object.Xattrs[statAttr]))
		return err
	}
	check := func() error { return s.checkListed(p) }
	if sameData {
		if err = check(); err == nil {
			err = finish(to, info)
		}
		if !hasTime {
			action = unchanged
		}
		return action, s.fileError(p, err)
	}
	if s.delete && errors.Is(check(), syscall.EISDIR) {
		_ = syscall.Rmdir(to) // it is empty, or else the download fails
	}
	private := statOfObject(info, object.Xattrs[statAttr]).known
	info, err = s.dest.fetch(ctx, s.p, download{p.object, to, private, check, finish}, s.fails.bar)
	p.size = info.Size
	return action, err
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

// applyStat gives a file its object's mode and time, as far as the file system allows. It reports whether it has set
// the time.
func (s *syncer) applyStat(path string, stat fileStat) (bool, error) {
	var modeErr error
	if stat.known {
		modeErr = os.Chmod(path, stat.mode)
	}
	timeErr := os.Chtimes(path, time.Time{}, stat.modified)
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
