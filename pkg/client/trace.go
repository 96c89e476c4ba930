package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TraceOptions configures Trace.
type TraceOptions struct {
	Read  bool   // trace a read of the object instead of a write
	Size  uint64 // bytes to write, or maximum bytes to read; at most PieceSize
	Piece uint64 // for a striped object, the chunk to trace, counted from 1; 0 traces the record
}

// Traced is the latency breakdown of one operation.
type Traced struct {
	PG      osdmap.PGID
	Epoch   osdmap.Epoch   // epoch of the client's map
	Acting  []osdmap.OSDID // the PG's OSDs in that epoch, primary first
	Left    []osdmap.OSDID // OSDs that served the PG when the operation started, but not when it ended
	Object  string         // the object that was read, or the probe object that was written
	Pieces  uint64         // number of chunks in the object; 0 if it is unstriped or does not exist
	Began   time.Time
	Total   time.Duration // time from the call to the reply, including retries
	Took    time.Duration // time from sending the last attempt to the reply
	Sends   int           // number of attempts; more than 1 if an OSD rejected the request or did not reply
	Primary *wire.Times   // the primary's timings; nil if its release does not measure them
}

// Trace executes one operation and collects a latency breakdown from every OSD involved.
//
// By default it traces a write, without touching the object: the write goes to a probe object that maps to the same PG,
// and therefore to the same OSDs. The probe is created and removed in one transaction, so no reader ever sees it, and
// not even a crash can leave it behind. With opt.Read, Trace reads the object itself.
func (p Pool) Trace(ctx context.Context, name string, opt TraceOptions) (*Traced, error) {
	verb := "trace a write to the PG of"
	if opt.Read {
		verb = "trace a read of"
	}
	fail := func(err error) (*Traced, error) { return nil, p.wrap(verb, name, err) }
	if err := checkName(name); err != nil {
		return fail(err)
	}
	if opt.Size > PieceSize {
		return fail(fmt.Errorf("%d bytes exceed the limit of %d for one request", opt.Size, PieceSize))
	}
	at, t := p, &Traced{Object: name}
	h, _, err := p.readHead(ctx, name) // also opens the connection, so that connecting is not timed
	switch {
	case err != nil && (opt.Read || opt.Piece > 0):
		return fail(err)
	case err != nil && !errors.Is(err, wire.NoAccess): // a write-only client can still trace writes
		return fail(err)
	case err == nil && opt.Read && !h.exists():
		return fail(ErrNotFound)
	case err == nil && h.manifest != nil:
		t.Pieces = h.manifest.chunks()
	}
	if opt.Piece > 0 {
		if opt.Piece > t.Pieces {
			return fail(fmt.Errorf("there is no chunk %d: the object has %d", opt.Piece, t.Pieces))
		}
		at, t.Object = p.chunks(), wire.PieceName(h.manifest.Generation, opt.Piece-1, name)
		if _, _, err := at.read(ctx, t.Object, step(wire.StepStat)); err != nil { // connects to the chunk's primary
			return fail(err)
		}
	}
	if err := at.trace(ctx, t, opt); err != nil {
		return fail(err)
	}
	return t, nil
}

// trace executes the operation on t.Object and fills in t.
func (p Pool) trace(ctx context.Context, t *Traced, opt TraceOptions) error {
	var s steps
	if opt.Read {
		s = readRange(0, cmp.Or(opt.Size, 1))
	} else {
		var err error
		if t.Object, err = p.probeName(ctx, t.Object); err != nil {
			return err
		}
		s = all(writeFull(make([]byte, opt.Size)), step(wire.StepRemove))
		if opt.Size == 0 {
			// This probe writes no data, so it works even if the cluster is full.
			s = all(step(wire.StepCreate), step(wire.StepRemove))
		}
	}
	before, err := p.acting(ctx, t.Object)
	if err != nil {
		return err
	}
	t.Began = time.Now()
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		var op core.Event = objecter.Write{Token: tok, Object: p.object(t.Object), Steps: s.steps, Bulk: s.bulk, Timeout: timeout}
		if opt.Read {
			op = objecter.Read{Token: tok, Object: p.object(t.Object), Steps: s.steps, Timeout: timeout}
		}
		return objecter.Traced{Op: op, ID: rand.Uint32() | 1}
	})
	t.Total = time.Since(t.Began)
	if err != nil {
		return p.withQuota(ctx, err)
	}
	t.PG, t.Epoch, t.Took, t.Sends = d.PG, d.Epoch, d.Took.Duration(), d.Sends
	switch reply := d.Body.(type) {
	case *wire.WriteReply:
		t.Primary = reply.Times
	case *wire.ReadReply:
		t.Primary = reply.Times
	}
	if t.Acting, err = p.acting(ctx, t.Object); err == nil && len(t.Acting) == 0 {
		err = fmt.Errorf("pg %v replied, but has since lost all of its OSDs: try again when they are up", t.PG)
	}
	t.Left = slices.DeleteFunc(before, func(osd osdmap.OSDID) bool { return slices.Contains(t.Acting, osd) })
	return err
}

// acting returns the OSDs that serve an object, primary first.
func (p Pool) acting(ctx context.Context, name string) ([]osdmap.OSDID, error) {
	m, pool, err := p.inMap(ctx, MapOptions{})
	if err != nil {
		return nil, err
	}
	mapper, err := placement.New(m)
	if err != nil {
		return nil, err
	}
	at := mapper.Map(new(placement.Scratch), pool, placement.Object{Name: name, Namespace: p.ns}.PG(pool))
	return at.ActingMembers(), nil
}

// probeMark appears in the name of every probe object that Trace writes.
const probeMark = ".zeph-trace."

// probeName returns an unused object name that maps to the same PG. The name starts with the object's own name, so that
// caps that are limited to a name prefix cover the probe as well.
func (p Pool) probeName(ctx context.Context, name string) (string, error) {
	_, pool, err := p.inMap(ctx, MapOptions{})
	if err != nil {
		return "", err
	}
	pgOf := func(name string) osdmap.PGID { return placement.Object{Name: name, Namespace: p.ns}.PG(pool) }
	want, from := pgOf(name), rand.Uint64()>>1
	begin := strings.ToValidUTF8(name[:min(len(name), store.MaxName-len(probeMark)-13)], "")
	for i := range uint64(64) * uint64(pool.PGNum) {
		if probe := begin + probeMark + strconv.FormatUint(from+i, 36); pgOf(probe) == want {
			return probe, nil
		}
	}
	return "", fmt.Errorf("found no probe name that maps to pg %v; try again", want)
}
