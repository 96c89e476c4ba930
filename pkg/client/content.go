package client

import (
	"context"
	"io"
	"slices"

	"zeph/internal/net/buffers"
)

// content buffers the data of an unstriped Put. The payloads of the steps that follow the write, such as attribute
// values, are appended to the same buffer, which avoids copying the data.
type content struct {
	bytes []byte // the data, with spare capacity for those payloads; see sumSpace
	inUse bool   // an unanswered request may still reference the buffer
}

// sumSpace is the spare capacity in a chunk's buffer, in bytes. It is enough for the values of the checksum and kind
// attributes.
const sumSpace = 64

// readContent reads up to size+1 bytes from r. The extra byte reveals whether the input is larger than size.
func readContent(ctx context.Context, r io.Reader, size int) (*content, error) {
	guess := min(blindBytes, size)
	if known, ok := r.(interface{ Len() int }); ok {
		guess = min(known.Len(), size)
	}
	buf := buffers.Get(guess + sumSpace)[:guess+1]
	n, err := fill(ctx, r, buf)
	if err == nil && n == len(buf) && n <= size {
		more := buffers.Get(size + sumSpace)[:size+1]
		copy(more, buf)
		buffers.Put(buf)
		buf = more
		var m int
		m, err = fill(ctx, r, buf[n:])
		n += m
	}
	if err != nil {
		return nil, err
	}
	return &content{bytes: buf[:n]}, nil
}

// request builds a request from three parts, in order: the precondition steps in guard, a step that writes the content,
// and the steps in more.
func (c *content) request(guard steps, more ...steps) steps {
	r := all(more...)
	if len(guard.bulk) > 0 || c.inUse || len(r.bulk) > cap(c.bytes)-len(c.bytes) {
		return all(guard, writeFull(c.bytes), r)
	}
	return steps{slices.Concat(guard.steps, writeFull(c.bytes).steps, r.steps), append(c.bytes, r.bulk...)}
}

// sent records the outcome of a request that used the buffer and was transmitted n times. The buffer is safe to modify
// only if the request was sent once and got a reply; otherwise a queued message may still reference it.
func (c *content) sent(n int, err error) {
	replied := err == nil || isConflict(err)
	c.inUse = c.inUse || n != 1 || !replied
}

// free releases the buffer for reuse, unless it may still be in use.
func (c *content) free() {
	if !c.inUse {
		buffers.Put(c.bytes)
	}
}
