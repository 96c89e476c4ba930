package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/client/internal/archive"
	"zeph/pkg/wire"
)

// Export writes the pool's objects to w as a tar archive, with their namespaces, attributes, omaps, holes and
// modification times. docs/reference/archive-format.md specifies the format, and Import restores it.
//
// Each object is exported as of one version. The archive as a whole is a consistent cut only if p is a snapshot. An
// object that is corrupt, or that changes too often to be read, is a failure that the archive records. If the error is
// neither nil nor ErrIncomplete, the archive has no closing record, so Import reports it as truncated.
//
// Two archives of a pool differ only at their ends and near the objects that have changed, so they deduplicate well.
//
// Memory does not grow with the pool. An omap of more than 1 MiB passes through a temporary file.
func (p Pool) Export(ctx context.Context, w io.Writer, opt ArchiveOptions) (ArchiveResult, error) {
	e := &exporter{p: p, tally: tally{done: opt.Done}, budget: newBudget(), unreadable: opt.Unreadable, reached: opt.Reached}
	e.Pool, e.Created = p.name, time.Now().UTC().Truncate(time.Second)
	if p.snap != 0 {
		snaps, err := p.Snaps(ctx)
		if err != nil {
			return e.end(err)
		}
		for _, s := range snaps {
			if s.ID == p.snap {
				e.Snapshot = s.Name
			}
		}
	}
	e.w = archive.NewWriter(w, archive.Info{Cluster: p.c.cfg.Cluster.FSID.String(), Pool: e.Pool, Snapshot: e.Snapshot,
		Namespace: opt.Namespace, Prefix: opt.Prefix, Created: e.Created})
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	line := make(chan *exported, objectsInFlight)
	go func() {
		defer close(line)
		if err := e.fetchAll(ctx, &opt, line); err != nil {
			cancel(err)
		}
	}()
	for x := range line {
		<-x.fetched
		if ctx.Err() == nil {
			if err := e.write(ctx, x); err != nil {
				cancel(err)
			}
		}
		x.free()
		e.budget.give(x.taken)
	}
	if ctx.Err() != nil {
		return e.end(context.Cause(ctx))
	}
	return e.end(e.w.Close())
}

// exporter is the state of an Export. Objects are fetched concurrently, and written in the order of the scan.
type exporter struct {
	tally
	p      Pool
	w      *archive.Writer
	budget budget

	unreadable, reached func(namespace, name string) // see ArchiveOptions
}

// exported is an object on its way into the archive.
type exported struct {
	*captured
	p       Pool // the object's namespace
	taken   int  // its share of the budget
	err     error
	fetched chan struct{} // closed when captured and err are set
}

// fetchAll starts to fetch each object, and sends it to line.
func (e *exporter) fetchAll(ctx context.Context, opt *ArchiveOptions, line chan<- *exported) error {
	for o, err := range e.p.scan(ctx, opt) {
		if err != nil || ctx.Err() != nil {
			return err
		}
		x := &exported{p: e.p, taken: e.budget.take(o.Size), fetched: make(chan struct{})}
		x.p.ns = o.Namespace
		line <- x
		go func() {
			defer close(x.fetched)
			e.fetch(ctx, x, o)
		}()
	}
	return nil
}

var errHalfImported = errors.New("an interrupted import left it incomplete: repeat that import, or remove the object")

// fetch captures an object. It leaves out the data of a striped object that does not fit into the budget.
func (e *exporter) fetch(ctx context.Context, x *exported, o *wire.Listed) {
	x.captured, x.err = x.p.capture(ctx, o.Name, captureOptions{size: o.Size, keepOmap: true, use: func(h *head) dataUse {
		if h.manifest == nil {
			return keepData
		}
		if h.size <= maxBuffered && x.taken == 0 {
			if n, ok := e.budget.try(h.size); ok {
				x.taken = n
				return keepData
			}
		}
		if h.manifest.Sum == "" { // the header needs the checksum, which other clients may omit
			return hashData
		}
		return skipData
	}})
	if x.err == nil && x.head.isHalfImported() {
		x.err = errHalfImported
	}
}

// maxStreams is how often an object may be replaced while it is being streamed. Each attempt takes the object's full
// size in the archive.
const maxStreams = 3

// write adds a fetched object to the archive. It returns an error if the export must stop.
func (e *exporter) write(ctx context.Context, x *exported) error {
	for attempt := 1; x.err == nil; attempt++ {
		if uint64(len(x.data)) == x.Size {
			if err := e.w.Add(&x.Object, x.data); err != nil {
				return err
			}
			break
		}
		if err := e.w.Begin(&x.Object); err != nil {
			return err
		}
		g := &getAttempt{p: x.p, name: x.Name, h: x.head, w: e.w, sum: xxhash.New()}
		if x.err = g.deliverAll(ctx, answer{}); x.err == nil {
			x.err = checkSum(g.sum, x.Sum)
		}
		if x.err == nil {
			break
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := e.w.Retract(&x.Object); err != nil {
			return err
		}
		if errors.Is(x.err, errReplaced) {
			x.err = fmt.Errorf("%w, %d times", ErrChanged, attempt)
			if attempt < maxStreams {
				x.free()
				e.fetch(ctx, x, &wire.Listed{Name: x.Name})
			}
		}
	}
	if errors.Is(x.err, ErrNotFound) {
		return nil // the object was removed after it was listed, or its first put has not finished
	}
	if e.reached != nil {
		e.reached(x.Namespace, x.Name)
	}
	err := x.err
	if err != nil {
		if e.unreadable != nil {
			e.unreadable(x.Namespace, x.Name)
			e.w.AddUnsaved(x.Namespace, x.Name)
		} else if err := e.w.Omit(x.Namespace, x.Name, err); err != nil {
			return err
		}
		err = x.p.wrap("export", x.Name, err)
	}
	return e.add(err, func(r *ArchiveResult) { r.Objects, r.Bytes = r.Objects+1, r.Bytes+x.Size })
}
