package bucket

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"sync"

	"golang.org/x/sync/semaphore"

	"zeph/pkg/client"
)

const (
	// streamMemory is the most that one upload buffers: four chunks in flight, one being received, and the MD5 queue.
	streamMemory = 5*client.PieceSize + hashQueue*readSize
	// uploadMemory is the budget for all uploads, unless the process has a low memory limit.
	uploadMemory = 192 << 20
	// spoolLimit is the maximum total size of the spool files.
	spoolLimit = 4 << 30
)

// uploadBudget bounds the memory of uploads. An upload reserves all the memory that it needs in one step, so uploads
// cannot deadlock.
//
// A slow client holds its reservation for a long time, so if uploads simply waited for memory, a few slow clients could
// stall all the others. An upload that cannot reserve memory is therefore spooled to a temporary file until memory is
// available or the whole body has arrived. Fully spooled uploads use a separate share of the budget, which slow clients
// can never hold. An upload waits behind slow clients only if it cannot be spooled.
type uploadBudget struct {
	receiving *semaphore.Weighted // memory for uploads whose body is still arriving
	received  *semaphore.Weighted // memory for uploads whose body is in a spool file
	disk      *semaphore.Weighted // space in spool files
	dir       string              // directory of the spool files; empty for the system's default
	log       *slog.Logger
	warned    sync.Once
}

func newUploadBudget(memory int64, log *slog.Logger) *uploadBudget {
	return &uploadBudget{
		receiving: semaphore.NewWeighted(max(memory*3/4, streamMemory)),
		received:  semaphore.NewWeighted(max(memory/4, streamMemory)),
		disk:      semaphore.NewWeighted(spoolLimit),
		log:       log,
	}
}

// memoryFor returns how much memory it takes to store a body of at most size bytes. A size of 0 means unknown.
func memoryFor(size int64) int64 {
	switch {
	case size == 0:
		return streamMemory
	case size <= client.PieceSize:
		return size + min(size, hashQueue*readSize)
	}
	// A striped put allocates whole chunks, including one to detect the end of the body.
	return min((size/client.PieceSize+1)*client.PieceSize+hashQueue*readSize, streamMemory)
}

// admit reserves memory for an upload, and returns a reader for its whole body. The caller must call release after the
// last read, even if admit fails.
func (u *uploadBudget) admit(ctx context.Context, in *input) (body io.Reader, release func(), err error) {
	// A small body needs no reservation, because spooling it would take at least as much memory for the buffer.
	if size := in.maxSize(); size > 0 && size <= readSize {
		return in, func() {}, nil
	}
	s, share := &spool{budget: u}, u.receiving
	for !share.TryAcquire(memoryFor(in.maxSize())) {
		if s.add(in) && ctx.Err() == nil {
			continue
		}
		if err := in.failure(); err != nil {
			return nil, s.close, err
		}
		if in.ended() {
			share = u.received
		}
		if err := share.Acquire(ctx, memoryFor(in.maxSize())); err != nil {
			return nil, s.close, err
		}
		break
	}
	reserved := memoryFor(in.maxSize())
	release = func() {
		share.Release(reserved)
		s.close()
	}
	return io.MultiReader(io.NewSectionReader(s.file, 0, s.size), bytes.NewReader(s.unwritten), in), release, nil
}

// spool buffers the start of a request body on disk while the upload is waiting for memory.
type spool struct {
	budget    *uploadBudget
	file      *os.File // nil until the first call to add
	size      int64    // number of bytes in file
	buf       []byte
	unwritten []byte // bytes that were read from the body but could not be written to file
}

// add moves the next bytes of a body to the file. It returns false if the body has ended or the file can take no more.
func (s *spool) add(in *input) bool {
	var err error
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.budget.dir, "zeph-s3-upload-"); err != nil {
			s.warn(err)
			return false
		}
		// Unlink the file now so that a crash leaves nothing behind. On Windows this fails, and close removes the file
		// instead.
		os.Remove(s.file.Name())
		s.buf = make([]byte, readSize)
	}
	n, end := in.Read(s.buf)
	s.unwritten = s.buf[:n]
	if end != nil || !s.budget.disk.TryAcquire(int64(n)) {
		return false
	}
	if _, err := s.file.Write(s.unwritten); err != nil {
		s.budget.disk.Release(int64(n))
		s.warn(err)
		return false
	}
	s.size, s.unwritten = s.size+int64(n), nil
	return true
}

func (s *spool) warn(err error) {
	s.budget.warned.Do(func() {
		s.budget.log.Warn("cannot spool uploads, so they wait for memory instead; set TMPDIR to a directory with free space",
			"err", err)
	})
}

func (s *spool) close() {
	if s.file != nil {
		s.file.Close()
		os.Remove(s.file.Name())
		s.budget.disk.Release(s.size)
	}
}
