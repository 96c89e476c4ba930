package objectcmd

import (
	"io"
	"os"
)

// syncEvery is how many bytes of an archive are written before a background sync starts.
const syncEvery = 32 << 20

// syncingWriter syncs a file in the background as it grows, so that the disk works while objects are being read, and
// the final sync has little left to do.
type syncingWriter struct {
	w       io.Writer // writes to f
	f       *os.File
	written int        // bytes since the last sync started
	synced  chan error // result of the sync in flight; nil if there is none
}

func (s *syncingWriter) Write(b []byte) (int, error) {
	n, err := s.w.Write(b)
	if s.written += n; err != nil || s.written < syncEvery {
		return n, err
	}
	err = s.wait()
	synced := make(chan error, 1)
	s.written, s.synced = 0, synced
	go func() { synced <- s.f.Sync() }()
	return n, err
}

// wait returns the result of the sync in flight. It must be checked, because Linux reports a write error only once.
func (s *syncingWriter) wait() error {
	if s.synced == nil {
		return nil
	}
	defer func() { s.synced = nil }()
	return <-s.synced
}
