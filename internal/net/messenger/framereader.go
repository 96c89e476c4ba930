package messenger

import (
	"io"
	"sync/atomic"

	"zeph/pkg/wire"
)

// frameReader splits the bytes of a connection into frames. It is used by a single goroutine, except that the watchdog
// reads the item and moved fields.
type frameReader struct {
	conn   Conn
	buf    []byte // buf[r:w] has been read from the connection but not consumed yet
	r, w   int
	filled bool // the last read filled the buffer, so more bytes are probably waiting

	frames uint64        // number of complete frames so far
	item   atomic.Uint64 // sequence number of the partly received frame; 0 if there is none
	moved  atomic.Uint64 // bytes read so far
}

// The read buffer starts small, because there may be thousands of idle sessions. It grows whenever a read fills it.
const (
	minReadBuffer = 4 * kib
	maxReadBuffer = wire.MaxHintFrame + 8*kib // enough for the longest frame that is read into the buffer
)

// readMore waits for at least one more byte.
func (f *frameReader) readMore() error {
	f.makeSpace()
	n, err := f.read(f.buf[f.w:], f.r < f.w)
	f.w += n
	f.filled = f.w == len(f.buf)
	return err
}

// read reads at least one byte. The begun argument is true if a frame has been partly received. In that case the
// watchdog monitors the read for stalls, and EOF is returned as io.ErrUnexpectedEOF.
func (f *frameReader) read(p []byte, begun bool) (int, error) {
	if begun {
		f.item.Store(f.frames + 1)
		defer f.item.Store(0)
	}
	for {
		n, err := f.conn.Read(p)
		f.moved.Add(uint64(n))
		switch {
		case n > 0:
			return n, nil
		case err == io.EOF && begun:
			return 0, io.ErrUnexpectedEOF
		case err != nil:
			return 0, err
		}
	}
}

func (f *frameReader) makeSpace() {
	rest := f.buf[f.r:f.w]
	if len(f.buf) == 0 || (f.filled && len(f.buf) < maxReadBuffer) {
		f.buf = make([]byte, min(maxReadBuffer, max(minReadBuffer, 4*len(f.buf))))
	}
	f.r, f.w = 0, copy(f.buf, rest)
}

// peek parses the header of the next frame. ok is false if more bytes are needed.
func (f *frameReader) peek() (fr frame, ok bool, err error) { return parseFrame(f.buf[f.r:f.w]) }

// received returns the part of a frame that has arrived so far. fr is the frame's header.
func (f *frameReader) received(fr frame) []byte {
	b := f.buf[f.r+fr.header : f.w]
	if uint64(len(b)) > fr.length {
		b = b[:fr.length]
	}
	return b
}

// skip advances to the next frame. The current one must have arrived completely.
func (f *frameReader) skip(fr frame) {
	f.r += fr.header + int(fr.length)
	f.frames++
}

// readInto copies the frame into two buffers whose lengths add up to the frame's length. It waits for bytes that have
// not arrived yet.
func (f *frameReader) readInto(fr frame, front, rest []byte) error {
	have, err := f.fill(front, f.begin(fr))
	if err == nil {
		_, err = f.fill(rest, have)
	}
	f.frames++
	return err
}

// begin consumes and returns the part of a frame that has arrived so far. The caller reads the frame with fill, and
// then increments f.frames.
func (f *frameReader) begin(fr frame) (have []byte) {
	have = f.received(fr)
	f.r += fr.header + len(have)
	return have
}

// fill fills dst with the next bytes of a frame: first from have, then from the connection. It returns the rest of
// have.
func (f *frameReader) fill(dst, have []byte) ([]byte, error) {
	n := copy(dst, have)
	have = have[n:]
	for n < len(dst) {
		k, err := f.read(dst[n:], true)
		if err != nil {
			return nil, err
		}
		n += k
	}
	return have, nil
}

// next waits for the next frame and returns its header and data. It fails if the frame is more than longest bytes long.
// The data is valid only until the next call to a frameReader method.
func (f *frameReader) next(longest int) (fr frame, b []byte, err error) {
	for {
		fr, ok, err := f.peek()
		if err != nil {
			return fr, nil, err
		}
		if ok {
			if fr.length > uint64(longest) {
				return fr, nil, tooLong(fr.length, longest)
			}
			if b := f.received(fr); uint64(len(b)) == fr.length {
				f.skip(fr)
				return fr, b, nil
			}
		}
		if err := f.readMore(); err != nil {
			return fr, nil, err
		}
	}
}
