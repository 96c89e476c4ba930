package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// GCOptions configures GC.
type GCOptions struct {
	Older  time.Duration // skip puts that were active more recently than this; 0 skips none
	DryRun bool          // only count what would be removed
	Prefix string        // only consider objects whose names start with this prefix
}

// GCResult is the result of GC.
type GCResult struct {
	Generations int    `json:"generations"` // number of puts that left orphaned chunks
	Pieces      int    `json:"pieces"`      // number of orphaned chunks
	Bytes       uint64 `json:"bytes"`       // total size of the orphaned chunks
	Notes       int    `json:"notes"`       // number of in-progress markers left by unfinished puts
	Young       int    `json:"young"`       // number of puts skipped because they may still be running
}

// generation identifies the set of chunks written by one put. If gen is empty, it instead identifies a zero-length
// object record, which may be a placeholder left by a put (kindVoid).
type generation struct {
	ns, object, gen string
}

// chunkStats describes the chunks of a generation.
type chunkStats struct {
	chunks int
	bytes  uint64
	last   time.Time // when the newest chunk was stored
}

// GC removes the in-progress markers (notes) and chunks that interrupted puts have left behind, in all of the pool's
// namespaces. It removes a put's note before its chunks, so that if the put is in fact still running, it fails rather
// than committing an object with missing chunks.
func (p Pool) GC(ctx context.Context, opt GCOptions) (GCResult, error) {
	g := &sweep{p: p, opt: opt, gens: map[generation]*chunkStats{}, toRemove: map[generation]bool{}}
	err := g.listChunks(ctx)
	if err == nil {
		err = g.checkAll(ctx)
	}
	if err == nil && !opt.DryRun {
		err = g.clear(ctx)
	}
	return g.result, cmp.Or(err, g.corrupt)
}

// sweep holds the state of one GC run.
type sweep struct {
	p        Pool
	opt      GCOptions
	gens     map[generation]*chunkStats
	voids    []generation        // zero-length records, which may be placeholders (kindVoid)
	toRemove map[generation]bool // generations whose chunks will be removed
	monTime  time.Time           // the leading monitor's clock when it was first needed
	result   GCResult
	corrupt  error // why chunks were kept because of a corrupt object, if any were
}

// listChunks scans the pool, grouping chunks by the put that wrote them (their generation) and collecting zero-length
// records.
func (g *sweep) listChunks(ctx context.Context) error {
	for page, err := range g.p.listPages(ctx, &wire.List{All: true}, &ListOptions{}) {
		if err != nil {
			return err
		}
		for _, o := range page {
			gen, ok := pieceOf(o)
			if ok && strings.HasPrefix(gen.object, g.opt.Prefix) {
				f := g.gens[gen]
				if f == nil {
					f = &chunkStats{}
					g.gens[gen] = f
				}
				f.chunks++
				f.bytes += o.Size
				if at := time.UnixMilli(int64(o.Modified)); at.After(f.last) {
					f.last = at
				}
			} else if !ok && o.Size == 0 && strings.HasPrefix(o.Name, g.opt.Prefix) {
				g.voids = append(g.voids, generation{ns: o.Namespace, object: o.Name})
			}
		}
	}
	return nil
}

// pieceOf returns the generation that a listed object belongs to, or false if the object is not a chunk.
func pieceOf(o wire.Listed) (generation, bool) {
	p, ok := wire.PieceOf(o.Namespace, o.Name)
	return generation{p.Namespace, p.Object, p.Generation}, ok
}

// checkAll decides, for every generation and every zero-length record, whether it is garbage.
func (g *sweep) checkAll(ctx context.Context) error {
	for gen, f := range g.gens {
		if err := g.check(ctx, gen, f); errors.Is(err, ErrDamaged) {
			g.corrupt = fmt.Errorf("%w; its chunks stay until it is removed or replaced", err)
		} else if err != nil {
			return err
		}
	}
	for _, v := range g.voids {
		if err := g.check(ctx, v, &chunkStats{}); err != nil && !errors.Is(err, ErrDamaged) {
			return err
		}
	}
	return nil
}

// check decides whether to keep a generation, that is, the chunks written by one put. The chunks are kept if the
// object's manifest refers to them, or if the object still has the put's in-progress marker (note) and the put may
// still be running. If gen instead identifies a zero-length record, check looks at the notes of puts that have stored
// no chunks, and removes those whose put is no longer running.
func (g *sweep) check(ctx context.Context, gen generation, f *chunkStats) error {
	p := g.p
	p.ns = gen.ns
	inNoSnap := map[string]bool{} // by namespace
	for r := (retries{c: p.c}); ; {
		h, _, err := p.readHead(ctx, gen.object)
		if err != nil {
			return p.wrap("sweep", gen.object, err)
		}
		if h.hasGeneration(gen.gen) {
			return nil
		}
		note := g.noteOf(h, gen)
		// A rollback restores chunks before the manifest that names them, so keep those that it could be restoring. The
		// record is then read again, because a rollback may have finished and its snapshot been removed meanwhile.
		if note == nil && gen.gen != "" && !inNoSnap[p.ns] {
			if _, ok, err := p.snapWithGeneration(ctx, gen.object, gen.gen); err != nil {
				return p.wrap("sweep", gen.object, err)
			} else if ok {
				return nil
			}
			inNoSnap[p.ns] = true
			continue
		}
		if note == nil && gen.gen != "" && p.ns == gen.ns {
			p.ns += "/" // namespaces "x" and "x/" store their chunks together, so check both; see Pool.pieces
			continue
		}
		if note == nil {
			g.markForRemoval(gen, f)
			return nil
		}
		if young, err := g.mayBeUnderWay(ctx, lastActive(h, note, f)); err != nil {
			return p.wrap("sweep", gen.object, err)
		} else if young {
			g.result.Young++
			return nil
		}
		if !g.opt.DryRun {
			_, err = p.removeNote(ctx, gen.object, h, note.Name, &r)
		}
		switch {
		case err == nil && gen.gen == "" && !g.opt.DryRun:
			g.result.Notes++ // loop again, as the record may have another note
		case err == nil:
			g.result.Notes++
			g.markForRemoval(gen, f)
			return nil
		default:
			if err := r.retry(ctx, err); err != nil {
				return p.wrap("sweep", gen.object, err)
			}
		}
	}
}

func (g *sweep) markForRemoval(gen generation, f *chunkStats) {
	if gen.gen == "" {
		return
	}
	g.toRemove[gen] = true
	g.result.Generations++
	g.result.Pieces += f.chunks
	g.result.Bytes += f.bytes
}

// noteOf returns the in-progress marker (note) of the put that wrote generation gen, or nil if the record h has no such
// note. If gen identifies a zero-length record instead of a put, noteOf returns any note whose put has stored no
// chunks.
func (g *sweep) noteOf(h *head, gen generation) *wire.Pair {
	for i := range h.notes {
		of := strings.TrimPrefix(h.notes[i].Name, attrNote)
		if of == gen.gen {
			return &h.notes[i]
		}
		if gen.gen == "" && g.gens[generation{gen.ns, gen.object, of}] == nil {
			return &h.notes[i]
		}
	}
	return nil
}

// lastActive returns when a put was last active, by the clocks of its client and of the OSDs.
func lastActive(h *head, note *wire.Pair, f *chunkStats) time.Time {
	last := f.last
	if f.chunks == 0 {
		last = h.modified
	}
	// A start in the future comes from a clock that was ahead, and must not keep the chunks forever.
	at, err := time.Parse(time.RFC3339, string(note.Value))
	if err == nil && at.After(last) && time.Until(at) < 0 {
		last = at
	}
	return last
}

// mayBeUnderWay reports whether a put was active recently and so may still be running. It counts as idle only if the
// leading monitor's clock says so too, because this machine's clock may be ahead.
func (g *sweep) mayBeUnderWay(ctx context.Context, last time.Time) (bool, error) {
	switch {
	case g.opt.Older <= 0:
		return false, nil
	case time.Since(last) < g.opt.Older:
		return true, nil
	}
	if g.monTime.IsZero() {
		answer, err := g.p.c.MonCommand(ctx, "status", nil)
		var s status.Status
		if err == nil {
			err = json.Unmarshal(answer.JSON, &s)
		}
		if err != nil {
			return false, fmt.Errorf("ask the monitors for the time: %w", err)
		}
		g.monTime = time.UnixMilli(int64(s.TimeMS))
	}
	return g.monTime.Sub(last) < g.opt.Older, nil
}

// clear removes the chunks of the generations in toRemove.
func (g *sweep) clear(ctx context.Context) error {
	if len(g.toRemove) == 0 {
		return nil
	}
	team := newTeam(ctx, 2*g.p.c.cfg.Parallel)
	for page, err := range g.p.listPages(ctx, &wire.List{All: true}, &ListOptions{}) {
		if err != nil {
			team.wait()
			return err
		}
		for _, o := range page {
			gen, ok := pieceOf(o)
			if !ok || !g.toRemove[gen] {
				continue
			}
			p := g.p
			p.ns = o.Namespace
			team.start(func(ctx context.Context) error {
				_, _, err := p.write(ctx, o.Name, step(wire.StepRemove))
				if errors.Is(err, ErrNotFound) {
					return nil
				}
				return err
			})
		}
	}
	return team.wait()
}
