package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/cli/localfile"
	"zeph/pkg/client"
)

// statAttr is the attribute that holds a file's permissions, its modification time and its checksum, as in
// "0644 1700000000.123456789 f15915c6f8b56754". A put keeps an object's attributes, so the checksum is needed to tell
// whether the rest still describes the data.
const statAttr = "file.stat"

// fileStat is what a sync preserves of a file, besides its content.
type fileStat struct {
	mode     fs.FileMode
	modified time.Time
	known    bool // if false, the object has no valid statAttr, and modified is the object's own time
}

func statOfFile(info fs.FileInfo) fileStat { return fileStat{info.Mode().Perm(), info.ModTime(), true} }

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

func (s *syncer) fileError(p *syncPair, err error) error {
	if err == nil {
		return nil
	}
	return localfile.Error(client.QuoteName(s.local(p.path)), localfile.Cause(err))
}

// compare reports whether a pair that exists on both sides has the same content, and whether it also has the same time
// and mode.
func (s *syncer) compare(ctx context.Context, p *syncPair, object *client.State) (sameData, sameStat bool, err error) {
	if uint64(p.file.Size()) != object.Size {
		return false, false, nil
	}
	ours, theirs := statOfFile(p.file), statOfObject(object.Info, object.Xattrs[statAttr])
	sameTime := ours.modified.Equal(theirs.modified)
	sameStat = sameTime && (ours.mode == theirs.mode || !theirs.known)
	if sameTime && !s.checksum {
		return true, sameStat, nil
	}
	sum, err := s.sumOfFile(ctx, p)
	if err != nil || object.Sum != "" {
		return sum == object.Sum, sameStat, err
	}
	hash := xxhash.New() // an object that was appended to has no stored checksum
	_, err = s.p.GetTo(ctx, p.object, hash)
	return sum == fmt.Sprintf("%016x", hash.Sum64()), sameStat, err
}

func (s *syncer) sumOfFile(ctx context.Context, p *syncPair) (string, error) {
	f, err := os.Open(s.local(p.path))
	if err != nil {
		return "", s.fileError(p, err)
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { f.Close() })() // interrupts the copy
	hash := xxhash.New()
	if _, err := io.Copy(hash, f); ctx.Err() != nil {
		return "", ctx.Err()
	} else if err != nil {
		return "", s.fileError(p, err)
	}
	return fmt.Sprintf("%016x", hash.Sum64()), nil
}

// uploadFile makes an object match its file.
func (s *syncer) uploadFile(ctx context.Context, p *syncPair) (syncAction, error) {
	// Open the file even if it is unchanged, because --delete requires that all of the source is readable.
	in, err := openInput(ctx, s.a, s.local(p.path))
	if err != nil {
		return "", err
	}
	defer in.Close()
	if in.was == nil {
		return "", s.fileError(p, errors.New("it is no longer a regular file"))
	}
	p.file = in.was
	stat := statOfFile(p.file)
	if p.listed && p.size == uint64(in.size) {
		object, err := s.p.State(ctx, p.object)
		var sameData, sameStat bool
		if err == nil {
			sameData, sameStat, err = s.compare(ctx, p, object)
		}
		switch {
		case errors.Is(err, client.ErrNotFound), errors.Is(err, client.ErrDamaged):
		case err != nil:
			return "", err
		case sameData && sameStat:
			return unchanged, nil
		case sameData && object.Sum != "": // without a checksum, the attribute would not be valid
			return updated, s.setStat(ctx, object.Info, stat)
		}
	}
	if p.size = uint64(in.size); s.result.DryRun {
		return uploaded, nil
	}
	// For a small file, a second read costs less than a second write.
	opt, sum := client.PutOptions{Progress: s.fails.bar.Add}, ""
	if in.size <= client.PieceSize {
		if sum, err = s.sumOfFile(ctx, p); err != nil {
			return "", err
		}
		opt.Xattrs = map[string][]byte{statAttr: stat.attr(sum)}
	}
	info, err := s.p.Put(ctx, p.object, in, opt)
	if err != nil {
		return "", err
	}
	warnIfChanged(s.a, in, s.fails.bar)
	if p.size = info.Size; info.Sum != sum {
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
func (s *syncer) download(ctx context.Context, p *syncPair) (syncAction, error) {
	object, err := s.p.State(ctx, p.object)
	var sameData, sameStat bool
	if err == nil && p.file != nil {
		sameData, sameStat, err = s.compare(ctx, p, object)
	}
	if err != nil || sameData && sameStat {
		return unchanged, err
	}
	action, info, to := updated, object.Info, s.local(p.path)
	if p.size = info.Size; !sameData {
		action = fetched
	}
	if s.result.DryRun {
		return action, nil
	}
	stat := statOfObject(info, object.Xattrs[statAttr])
	if !sameData {
		if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
			return "", s.fileError(p, err)
		}
		if there, err := os.Lstat(to); err == nil && there.IsDir() && s.delete {
			os.Remove(to) // it is empty, or else the download fails
		}
		if info, err = fetch(ctx, s.p, p.object, to, s.fails.bar, stat.known); err != nil {
			return "", err
		}
		p.size, stat = info.Size, statOfObject(info, object.Xattrs[statAttr]) // the object may have been replaced
	}
	if stat.known {
		err = os.Chmod(to, stat.mode)
	}
	return action, s.fileError(p, cmp.Or(err, os.Chtimes(to, time.Time{}, stat.modified)))
}
