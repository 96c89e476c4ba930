package objectcmd

import (
	"errors"
	"os"
	"syscall"

	"zeph/internal/net/buffers"
)

// archiveBlock is the size of the writes to an archive file.
const archiveBlock = 8 << 20

// blockWriter writes a new file in large blocks, in the background, while the next block fills. Where it can, it
// bypasses the page cache: filling the cache is slower than the disk, and would evict the data of OSDs on this machine.
type blockWriter struct {
	f       *os.File
	direct  *os.File // f, opened for direct I/O; nil if the file system does not support that
	offset  int64    // where block goes
	block   []byte
	spare   []byte     // the block in flight, if any
	written chan error // result of the write in flight, or of the last one
}

func newBlockWriter(f *os.File) *blockWriter {
	w := &blockWriter{f: f, block: buffers.Get(archiveBlock)[:0], spare: buffers.Get(archiveBlock), written: make(chan error, 1)}
	w.direct, _ = os.OpenFile(f.Name(), os.O_WRONLY|directIO, 0)
	w.written <- nil
	return w
}

func (w *blockWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := min(len(rest), archiveBlock-len(w.block))
		if w.block, rest = append(w.block, rest[:n]...), rest[n:]; len(w.block) < archiveBlock {
			break
		}
		if err := <-w.written; err != nil {
			w.written <- err
			return 0, err
		}
		full, at := w.block, w.offset
		w.block, w.spare, w.offset = w.spare[:0], full, at+archiveBlock
		go func() { w.written <- w.writeBlock(full, at) }()
	}
	return len(b), nil
}

func (w *blockWriter) writeBlock(b []byte, at int64) error {
	if w.direct != nil {
		if _, err := w.direct.WriteAt(b, at); !errors.Is(err, syscall.EINVAL) { // the device needs another alignment
			return err
		}
	}
	_, err := w.f.WriteAt(b, at)
	return err
}

// finish writes the last, partial block, and returns the first error of any write. It does not sync or close the file.
func (w *blockWriter) finish() error {
	err := <-w.written
	if w.direct != nil {
		err = errors.Join(err, w.direct.Close())
	}
	if err == nil {
		_, err = w.f.WriteAt(w.block, w.offset)
	}
	return err
}
