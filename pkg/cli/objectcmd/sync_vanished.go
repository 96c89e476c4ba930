package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"zeph/pkg/client"
)

// A source that is in use loses files between the listing and their transfer. That is not an error, and the destination
// keeps what it has under those names until the next sync.

// transfer makes the destination match the source for one pair, unless the source no longer has it.
func (s *syncer) transfer(ctx context.Context, p *filePair) (syncAction, error) {
	if !s.upload {
		action, err := s.download(ctx, p)
		if errors.Is(err, client.ErrNotFound) { // a removed pool or snapshot has an error of its own
			return vanished, nil
		}
		return action, err
	}
	action, err := s.uploadFile(ctx, p)
	if !isAbsent(err) {
		return action, err
	}
	p.file = fileRecord{} // it must not count as uploaded; see checkNoFile
	return vanished, s.checkRoot()
}

// checkRoot returns an error that stops an upload, unless its source is still the directory that was listed. Only then
// does a missing file mean a removed one.
func (s *syncer) checkRoot() error {
	if now, err := os.Stat(s.root); err != nil || !os.SameFile(now, s.top) {
		return stopError{fmt.Errorf("%s was moved, replaced or unmounted, so nothing more is uploaded or deleted",
			client.QuoteName(s.root))}
	}
	return nil
}

// noteVanished counts a file, directory or object that has vanished, and warns about it.
func (s *syncer) noteVanished(rel string) {
	s.result.Vanished++
	s.fails.bar.Clear()
	s.a.Warn("%s: skipped: it was removed from %s during the sync", client.QuoteName(rel), s.result.Source)
}
