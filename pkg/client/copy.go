package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"zeph/pkg/store"
)

// Copy copies an object's data, attributes and omap to another object, in this pool or another one. An existing
// destination is replaced, but keeps any attributes that the source does not have. Everything that is copied comes from
// a single version of the source. The data passes through this process, a few chunks at a time.
//
// The destination is created atomically, with one exception: attributes and omap entries beyond the first 1000, or
// beyond the first 1 MiB, are written afterwards. If those later writes fail, Copy returns the Info of the incomplete
// copy along with the error. They fail with ErrMismatch if another client has written to the destination meanwhile, or
// has removed it. So unless opt has conditions, ErrNotFound always means that the source does not exist.
//
// An object that has grown through appends or partial writes is not striped. If such an object is at most 14 MiB, its
// copy is also unstriped, so the copy can still be appended to and partially overwritten.
func (p Pool) Copy(ctx context.Context, name string, to Pool, toName string, opt PutOptions) (Info, error) {
	var created Info
	for r := (retries{c: p.c}); ; {
		info, err := p.copyOnce(ctx, name, to, toName, opt)
		if info.Version != (Version{}) {
			created = info
			if opt.isConditional() { // another attempt may replace only this attempt's copy
				opt.IfAbsent, opt.IfVersion = false, &info.Version
			}
		}
		if !errors.Is(err, ErrChanged) || ctx.Err() != nil {
			return created, err
		}
		if err := r.pause(ctx, ErrChanged); err != nil {
			return created, p.wrap("copy", name, err)
		}
	}
}

const (
	// maxSets is the maximum number of attributes and omap entries in the write that creates a copy. Each takes one
	// step, and OSDs accept at most 1024 steps per request.
	maxSets = 1000

	// maxPlainCopy is the largest object that can be copied unstriped: the data must fit in one request along with the
	// attributes and one page of the omap.
	maxPlainCopy = store.MaxWrite - 2*store.MaxPageBytes
)

func (p Pool) copyOnce(ctx context.Context, name string, to Pool, toName string, opt PutOptions) (Info, error) {
	first := uint64(min(firstBytes, p.c.chunk))
	h, a, err := p.readHead(ctx, name, readRange(0, first), listOmap(""))
	if err == nil && !h.exists() {
		err = ErrNotFound
	}
	if err == nil {
		opt.omap, err = parseOmap(a.parts[2])
	}
	if err != nil {
		return Info{}, p.wrap("copy", name, err)
	}
	attrs := make(map[string][]byte, len(h.attrs)+len(opt.Xattrs))
	for _, a := range h.attrs {
		attrs[a.Name] = a.Value
	}
	for k, v := range opt.Xattrs {
		attrs[k] = v
	}
	chunks := slices.Collect(slices.Chunk(sortedKeys(attrs), maxSets))
	var later []*Write // follow-up writes for attributes that do not fit in the first write
	for _, names := range chunks[min(1, len(chunks)):] {
		w := new(Write)
		for _, name := range names {
			w.SetXattr(name, attrs[name])
			delete(attrs, name)
		}
		later = append(later, w)
	}
	opt.Xattrs = attrs
	if h.manifest == nil && h.size <= maxPlainCopy {
		opt.plainSize = int(h.size)
	}
	if p.object(name) == to.object(toName) {
		opt.omap = nil // copying an object onto itself leaves its omap unchanged
	} else if n := max(0, maxSets-len(attrs)); len(opt.omap.rows) > n {
		opt.omap = &omapPage{rows: opt.omap.rows[:n], more: true}
	}
	putCtx := ctx
	// If follow-up writes are needed, keep waiting for the put's reply after ctx is canceled. Otherwise Copy could not
	// tell the caller that it left an incomplete copy behind.
	hasMoreOmap := opt.omap != nil && opt.omap.more
	if len(later) > 0 || hasMoreOmap {
		var cancel context.CancelFunc
		putCtx, cancel = withGrace(ctx)
		defer cancel()
	}
	var info Info
	if small := h.manifest == nil && h.size <= first; small && (h.sum == "" || h.sum == sumOf(a.parts[1])) {
		info, err = to.Put(putCtx, toName, bytes.NewReader(a.parts[1]), opt)
	} else {
		info, err = p.copyBytes(ctx, putCtx, name, h, to, toName, opt)
	}
	for _, w := range later {
		if err == nil {
			err = to.continueCopy(ctx, &info, w)
		}
	}
	if err == nil && opt.omap != nil && opt.omap.more {
		err = p.copyRows(ctx, name, h.version, to, &info, opt.omap)
	}
	return info, err
}

// continueCopy applies w to a copy unless another client has written to it, and updates its version. It waits for the
// reply after ctx is canceled, because the caller needs that version to remove an incomplete copy.
func (p Pool) continueCopy(ctx context.Context, copied *Info, w *Write) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := withGrace(ctx)
	defer cancel()
	w.parts = slices.Insert(w.parts, 0, isVersion(copied.Version))
	v, err := p.Apply(ctx, copied.Name, w)
	switch {
	case err == nil:
		copied.Version = v
	case errors.Is(err, ErrMismatch):
		err = fmt.Errorf("%w; another client wrote to it during the copy, so attributes or omap entries are missing", err)
	case errors.Is(err, ErrNotFound) && isConflict(err): // the caller would take ErrNotFound for a removed source
		err = p.wrap("copy to", copied.Name, fmt.Errorf("%w: another client removed it during the copy", ErrMismatch))
	}
	return err
}

// cancelGrace is how long a write in flight may wait for its reply after the caller has canceled.
const cancelGrace = 5 * time.Second

// withGrace returns a context that is canceled cancelGrace after ctx is.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	graceful, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(cancelGrace, cancel) })
	return graceful, func() { stop(); cancel() }
}

// sizedReader tells Put how large a buffer to start with.
type sizedReader struct {
	io.Reader
	size uint64
}

func (r sizedReader) Len() int { return int(min(r.size, store.MaxWrite)) }

// copyBytes copies the data of the object with record h. It returns ErrChanged if the object has a different version.
func (p Pool) copyBytes(ctx, putCtx context.Context, name string, h *head, to Pool, toName string, opt PutOptions) (Info, error) {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		info, err := p.GetTo(ctx, name, w)
		if err == nil && info.Version != h.version {
			err = p.wrap("copy", name, ErrChanged)
		}
		w.CloseWithError(err)
	}()
	info, err := to.Put(putCtx, toName, sizedReader{r, h.size}, opt)
	cancel()
	r.Close()
	<-ended
	return info, err
}

// copyRows copies the remaining omap entries, those that follow page. It returns ErrChanged if the source object is no
// longer at version v.
func (p Pool) copyRows(ctx context.Context, name string, v Version, to Pool, copied *Info, page *omapPage) error {
	for page.more {
		after := ""
		if n := len(page.rows); n > 0 {
			after = page.rows[n-1].Key
		}
		_, a, err := p.read(ctx, name, all(isVersion(v), listOmap(after)))
		if errors.Is(err, ErrMismatch) || errors.Is(err, ErrNotFound) {
			err = ErrChanged
		}
		if err == nil {
			page, err = parseOmap(a.parts[1])
		}
		if err != nil {
			return p.wrap("copy the omap of", name, err)
		}
		w := new(Write)
		for _, row := range page.rows {
			w.SetOmap(row.Key, row.Value)
		}
		if err := to.continueCopy(ctx, copied, w); err != nil {
			return err
		}
	}
	return nil
}
