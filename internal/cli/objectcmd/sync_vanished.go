package objectcmd

import (
	"context"
	"errors"

	"zeph/internal/disk/blocking"
	"zeph/pkg/client"
)

// A source that is in use loses files between the listing and their transfer. That is not an error, and the destination
// keeps what it has under those names until the next sync.

// missingFileError marks the error of opening a local file that does not exist. Nothing else shows that a file has
// vanished: the cluster's errors for a removed pool or object also match fs.ErrNotExist.
type missingFileError struct{ error }

func (e missingFileError) Unwrap() error { return e.error }

// markMissing marks the error of opening a local file, if it says that the file does not exist.
func markMissing(err error) error {
	if isAbsent(err) {
		return missingFileError{err}
	}
	return err
}

// transfer makes the destination match the source for one pair, unless the source no longer has it.
func (s *syncer) transfer(ctx context.Context, p *filePair) (syncAction, error) {
	if !s.upload {
		action, err := s.download(ctx, p)
		if errors.Is(err, client.ErrNotFound) { // no local error matches this, nor does a removed pool or snapshot
			return vanished, nil
		}
		return action, err
	}
	action, err := s.uploadFile(ctx, p)
	if _, isMissing := errors.AsType[missingFileError](err); !isMissing {
		return action, err
	}
	p.file = fileRecord{} // it must not count as uploaded; see checkNoFile
	return vanished, blocking.Call(s.top.check)
}

// noteVanished counts a file, directory or object that has vanished, and warns about it.
func (s *syncer) noteVanished(rel string) {
	s.result.Vanished++
	s.fails.bar.Clear()
	s.a.Warn("%s: skipped: it was removed from %s during the sync", client.QuoteName(rel), s.result.Source)
}
