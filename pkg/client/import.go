package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"zeph/internal/net/buffers"
	"zeph/pkg/client/internal/archive"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// ImportOptions configures Import. By default, an existing object that differs from the archive is a failure that wraps
// ErrExists, and stays as it is.
type ImportOptions struct {
	ArchiveOptions
	Overwrite    bool // replace existing objects that differ
	SkipExisting bool // leave existing objects as they are, without comparing them

	// OverwriteOnly, if not nil, limits Overwrite to this namespace. In the others, a difference remains a failure.
	OverwriteOnly *string
}

// Import restores the objects of an archive that Export wrote, into their original namespaces. It verifies each object
// before anyone can read it, skips objects that the pool already has, and never removes other objects. An Import that
// was interrupted therefore continues when it is repeated.
//
// After a corrupt record, Import continues with the next intact one. That may take a second pass, for which the rest of
// the archive goes into a temporary file unless r is an io.Seeker.
//
// An object appears atomically, unless it has more than 1,000 attributes and omap entries, or more than 8 MiB of omap
// and unstriped data. If Import fails partway through such an object, it removes the object. If it cannot, or if the
// process crashes, the object stays marked as incomplete until the next Import replaces it.
func (p Pool) Import(ctx context.Context, r io.Reader, opt ImportOptions) (ArchiveResult, error) {
	if opt.Overwrite && opt.SkipExisting {
		return ArchiveResult{}, errors.New("import: Overwrite and SkipExisting are mutually exclusive")
	}
	m, err := p.c.Map(ctx, MapOptions{})
	if err != nil {
		return ArchiveResult{}, err
	}
	pool, _ := m.Pool(p.id)
	im := &importer{p: p, opt: opt, erasure: pool.Type == osdmap.Erasure}
	im.lookFirst.Store(p.IsFull()) // a full pool rejects a write even if the object turns out to be there
	res, err := readArchive(ctx, r, &opt.ArchiveOptions, im)
	return res, err
}

// VerifyArchive reads an archive and checks it as Import does, without a cluster.
func VerifyArchive(ctx context.Context, r io.Reader, opt ArchiveOptions) (ArchiveResult, error) {
	return readArchive(ctx, r, &opt, nil)
}

// cancelable is a Reader that fails once a context is done.
type cancelable struct {
	ctx context.Context
	io.Reader
}

func (c cancelable) Read(b []byte) (int, error) {
	if c.ctx.Err() != nil {
		return 0, context.Cause(c.ctx)
	}
	return c.Reader.Read(b)
}

// Seek lets the archive's reader skip bad sectors, and look ahead without a temporary file.
func (c cancelable) Seek(offset int64, whence int) (int64, error) {
	if s, ok := c.Reader.(io.Seeker); ok {
		return s.Seek(offset, whence)
	}
	return 0, errors.ErrUnsupported
}

// archiveRun is one pass over an archive.
type archiveRun struct {
	tally
	r      *archive.Reader
	opt    *ArchiveOptions
	im     *importer // nil if the archive is only verified
	team   *team
	budget budget
	stop   context.CancelCauseFunc
}

func readArchive(ctx context.Context, in io.Reader, opt *ArchiveOptions, im *importer) (ArchiveResult, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r, err := archive.NewReader(cancelable{ctx, in}, archive.Options{RiskStale: opt.RiskStaleObjects})
	if err != nil {
		return ArchiveResult{}, err
	}
	defer r.Close()
	// Writes in flight get time to finish, so that the result can say what was restored.
	graceful, cancel := withGrace(ctx)
	defer cancel()
	run := &archiveRun{tally: tally{done: opt.Done}, r: r, opt: opt, im: im, team: newTeam(graceful, importsInFlight), budget: newBudget(), stop: stop}
	run.Pool, run.Snapshot, run.Created = r.Info.Pool, r.Info.Snapshot, r.Info.Created
	for err == nil && ctx.Err() == nil {
		err = run.next(ctx)
		if lost, ok := errors.AsType[*archive.Lost](err); ok {
			err = nil
			run.reportLost(lost)
		} else if err == archive.ErrRetracted {
			err = nil
		}
	}
	run.team.wait()
	if opt.ReportUnsaved {
		for _, lost := range r.Unsaved() {
			run.reportLost(lost)
		}
	}
	if err == io.EOF || ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return run.end(err)
}

// report records an object's outcome, and stops the run if necessary.
func (run *archiveRun) report(err error, count func(*ArchiveResult)) {
	if err := run.add(err, count); err != nil {
		run.stop(err)
	}
}

// reportLost records that the archive cannot provide an object, unless that object is known not to be selected.
func (run *archiveRun) reportLost(lost *archive.Lost) {
	if lost.Name == "" {
		run.report(lost, nil)
	} else if run.opt.selects(lost.Namespace, lost.Name) {
		run.report(Pool{name: cmp.Or(run.r.Info.Pool, "?"), ns: lost.Namespace}.wrap("read", lost.Name, lost), nil)
	}
}

// next handles the next object. It returns only the archive's errors.
func (run *archiveRun) next(ctx context.Context) error {
	o, err := run.r.Next()
	if err != nil {
		return err
	}
	selected := run.opt.selects(o.Namespace, o.Name)
	if selected && run.im != nil && (o.Layout != archive.Striped || o.Size <= maxBuffered) {
		return run.start(o)
	}
	defer o.Omap.Close()
	did, failure := restored, error(nil)
	if selected && run.im != nil {
		did, failure = run.im.restore(ctx, o, nil, run.r)
	}
	if ctx.Err() != nil && failure != nil {
		return nil // the reader may still be in use; see fill
	}
	if err := run.r.Finish(); err != nil || !selected {
		return err
	}
	run.report(failure, did.counter(o))
	return nil
}

// start reads and verifies an object's data, and then restores the object in the background.
func (run *archiveRun) start(o *archive.Object) error {
	taken := run.budget.take(o.Size + o.Omap.Memory())
	data := &content{bytes: buffers.Get(int(o.Size) + sumSpace)[:o.Size]}
	free := func() {
		data.free()
		o.Omap.Close()
		run.budget.give(taken)
	}
	io.ReadFull(run.r, data.bytes) // Finish repeats any error
	err := run.r.Finish()
	if err != nil || !run.team.start(func(ctx context.Context) error {
		defer free()
		did, err := run.im.restore(ctx, o, data, bytes.NewReader(data.bytes))
		run.report(err, did.counter(o))
		return nil
	}) {
		free()
	}
	return err
}

// outcome is what an import has done with an object.
type outcome int

const (
	restored outcome = iota
	identical
	skipped
)

func (did outcome) counter(o *archive.Object) func(*ArchiveResult) {
	return func(r *ArchiveResult) {
		switch did {
		case restored:
			r.Objects, r.Bytes = r.Objects+1, r.Bytes+o.Size
		case identical:
			r.Identical++
		case skipped:
			r.Skipped++
		}
	}
}

// importer restores objects into a pool.
type importer struct {
	p       Pool
	opt     ImportOptions
	erasure bool

	// The last object existed already, so the next one probably does too, and is read before it is written.
	lookFirst atomic.Bool
}

// restore restores one object. Its data is in r, and also in data unless it is too large to be held in memory.
func (im *importer) restore(ctx context.Context, o *archive.Object, data *content, r io.Reader) (did outcome, err error) {
	p := im.p
	p.ns = o.Namespace
	if o.Layout == archive.Striped && o.Size <= uint64(p.c.chunk) { // another client used smaller chunks
		o.Layout = archive.Plain
	}
	striped := o.Layout == archive.Striped
	if err := im.check(o); err != nil {
		return 0, p.wrap("import", o.Name, err)
	}
	for again, look := (retries{c: p.c}), striped || im.lookFirst.Load(); ; look = true {
		h := new(head)
		if look {
			h, did, err = im.inspect(ctx, p, o)
		}
		w := &objectWriter{p: p, o: o}
		switch {
		case err != nil || did != restored:
		case striped:
			err = w.writeStriped(ctx, h, r) // consumes r, so it cannot be repeated
		default:
			err = w.writePlain(ctx, h, data)
			conflictsAtStart := isConflict(err) && !w.started
			corruptUnseen := errors.Is(err, ErrDamaged) && !look
			if conflictsAtStart || corruptUnseen {
				if !look {
					continue
				}
				if err = again.pause(ctx, ErrTimeout); err == nil {
					continue
				}
			}
		}
		if err != nil {
			return 0, p.wrap("import", o.Name, err)
		}
		return did, nil
	}
}

// check returns an error if the pool cannot hold an object, before an existing object is replaced in vain.
func (im *importer) check(o *archive.Object) error {
	if isReserved(o.Namespace) {
		return fmt.Errorf("%w: its namespace is reserved", ErrName)
	}
	for name := range o.Xattrs {
		if err := checkAttr(name); err != nil {
			return err
		}
	}
	most := store.MaxShardOmapRows(store.Key{Namespace: o.Namespace, Name: o.Name})
	if im.erasure && o.Omap != nil && (o.Omap.Bytes > store.MaxShardOmap || o.Omap.Entries > most) {
		return wire.TooLarge.Errorf("its omap has %d entries and %d bytes, but the limits in an erasure-coded pool are %d and %d; "+
			"use a replicated pool", o.Omap.Entries, o.Omap.Bytes, most, store.MaxShardOmap)
	}
	return nil
}

// inspect decides what to do about whatever the pool has under an object's name. If the object is to be restored, it
// returns the record that will be replaced.
func (im *importer) inspect(ctx context.Context, p Pool, o *archive.Object) (*head, outcome, error) {
	// Read the data even if its stored checksum matches, or a corrupt object would pass for a restored one.
	c, err := p.capture(ctx, o.Name, captureOptions{size: min(o.Size, PieceSize), use: func(h *head) dataUse {
		sum := h.info("").Sum
		otherContent := h.size != o.Size || (sum != "" && sum != o.Sum)
		if otherContent || im.opt.SkipExisting {
			return skipData
		}
		return hashData
	}})
	defer c.free()
	h := c.head
	im.lookFirst.Store(h == nil || h.stored)
	differs := differences(o, &c.Object)
	overwrites := im.opt.Overwrite && (im.opt.OverwriteOnly == nil || *im.opt.OverwriteOnly == o.Namespace)
	sameTimeAndLayout := c.Modified == o.Modified && c.Layout == o.Layout
	switch {
	case errors.Is(err, ErrNotFound):
		return h, restored, nil
	case err != nil && !errors.Is(err, ErrDamaged):
		return nil, 0, err
	case h != nil && h.isHalfImported():
		return new(head), restored, p.removeHalfImported(ctx, o.Name, h)
	case im.opt.SkipExisting:
		return nil, skipped, nil
	case err == nil && len(differs) == 0 && (!overwrites || sameTimeAndLayout):
		return nil, identical, nil
	case !overwrites && err != nil:
		return nil, 0, fmt.Errorf("%w, but is unreadable: %v", ErrExists, err)
	case !overwrites:
		return nil, 0, fmt.Errorf("%w, and differs in its %s", ErrExists, strings.Join(differs, ", "))
	case h == nil:
		h, _, err = p.readHeadToReplace(ctx, o.Name)
		return h, restored, err
	}
	return h, restored, nil
}
