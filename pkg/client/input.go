package client

import (
	"bytes"
	"context"
	"io"
	"strings"
)

// fill reads from r until buf is full or r returns io.EOF. It returns as soon as ctx is done, even if r is blocked.
// The blocked Read can still write to buf later, so the caller must not reuse buf after an error.
func fill(ctx context.Context, r io.Reader, buf []byte) (int, error) {
	if ctx.Done() == nil || neverBlocks(r) {
		return fillBlocking(ctx, r, buf)
	}
	type result struct {
		n        int
		err      error
		panicked any
	}
	done := make(chan result, 1)
	go func() {
		var res result
		defer func() {
			res.panicked = recover()
			done <- res
		}()
		res.n, res.err = fillBlocking(ctx, r, buf)
	}()
	select {
	case res := <-done:
		if res.panicked != nil {
			panic(res.panicked) // re-panic on the caller's goroutine, so that the caller can recover
		}
		return res.n, res.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// neverBlocks reports whether r reads from memory.
func neverBlocks(r io.Reader) bool {
	switch r.(type) {
	case *bytes.Reader, *bytes.Buffer, *strings.Reader:
		return true
	}
	return false
}

// fillBlocking is like fill, but only checks ctx between reads. It cannot use io.ReadFull, which reports a normal short
// input as io.ErrUnexpectedEOF. A reader may return that same error when its input is truncated, and the two cases must
// be told apart, because truncated input must not be stored.
func fillBlocking(ctx context.Context, r io.Reader, buf []byte) (n int, err error) {
	for n < len(buf) && err == nil {
		if ctx.Err() != nil {
			return n, context.Cause(ctx)
		}
		var m int
		m, err = r.Read(buf[n:])
		n += m
	}
	if err == io.EOF {
		err = nil
	}
	return n, err
}
