package client

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// ListOptions selects the objects to list.
type ListOptions struct {
	Prefix string // only names that start with this prefix
	After  string // resume after this name in listing order; the object need not exist
	Limit  int    // maximum number of objects to return; 0 means all

	AllNamespaces bool // list every namespace and set Info.Namespace; After must be empty
	OmapBytes     bool // set Info.OmapBytes

	Skip PGSkipper // leaves out some PGs; if nil, a listing waits for a PG that is not active
}

// PGSkipper chooses the PGs that a listing leaves out.
type PGSkipper interface {
	// SkipPG is called before each request to a PG. If it returns true, the rest of that PG is left out.
	SkipPG(osdmap.PGID) bool
}

// List iterates over the objects in the pool's namespace, in hash order. It reads one page at a time, so objects that
// are created or removed during the listing may or may not be included. All other objects are returned exactly once.
//
// For an object whose record is corrupt, or that a snapshot has lost (Info.Lost), List yields an Info with only the
// name, and an error that wraps ErrDamaged; the caller may continue past it. Any other error comes with an empty Info
// and ends the listing.
//
// The relative order of two objects never changes, whatever happens to other objects, PGs or OSDs. A caller can
// therefore resume a listing at any later time by setting After to the last name it saw.
//
// An object that the OSD lists as empty may in fact be striped, or be a placeholder for a put in progress. List
// therefore reads the attributes of these objects, several at a time. It does not read the attributes of any other
// object, so Info.Sum is set only for striped and empty objects.
func (p Pool) List(ctx context.Context, opt ListOptions) iter.Seq2[Info, error] {
	return func(yield func(Info, error) bool) {
		what := &wire.List{Namespace: p.ns, All: opt.AllNamespaces, Omap: opt.OmapBytes, Prefix: opt.Prefix}
		if opt.AllNamespaces && opt.After != "" {
			yield(Info{}, p.wrap("list", "", errors.New("a listing of all namespaces cannot start after an object")))
			return
		}
		if opt.Prefix == "" {
			what.Max = uint32(min(max(opt.Limit, 0), store.MaxPage))
		}
		left := opt.Limit
		for page, err := range p.listPages(ctx, what, &opt) {
			var infos []listedInfo
			if err == nil {
				infos, err = p.infosOf(ctx, page, &opt)
			}
			if err != nil {
				yield(Info{}, err)
				return
			}
			for _, info := range infos {
				if info.err == nil {
					left--
				}
				if !yield(info.Info, info.err) || (left == 0 && opt.Limit > 0) {
					return
				}
			}
		}
	}
}

// listPages iterates over the pool's objects one page at a time. Of the options, it uses After and Skip.
func (p Pool) listPages(ctx context.Context, what *wire.List, opt *ListOptions) iter.Seq2[[]wire.Listed, error] {
	return func(yield func([]wire.Listed, error) bool) {
		from, err := p.cursorAfter(ctx, what.Namespace, opt.After)
		if err != nil {
			yield(nil, err)
			return
		}
		for more := true; more; {
			if opt.Skip != nil {
				_, pool, err := p.inMap(ctx, MapOptions{})
				if err != nil {
					yield(nil, p.wrap("list", "", err))
					return
				}
				if pg := pool.PGOf(from.Hash); opt.Skip.SkipPG(pg) {
					_, next := store.SpanOf(pg, pool.PGNum).Bounds()
					from, more = wire.Cursor{Hash: next.Hash}, next.Pool == pg.Pool
					continue
				}
			}
			d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
				return objecter.ListPool{Token: tok, Pool: objecter.Pool{ID: p.id, Name: p.name}, Snap: p.snap,
					Namespace: what.Namespace, All: what.All, From: from, Max: what.Max, Omap: what.Omap,
					Prefix: what.Prefix, Timeout: timeout}
			})
			if err != nil {
				yield(nil, p.wrap("list", "", err))
				return
			}
			page := d.Body.(*wire.ListReply)
			if !yield(page.Objects, nil) {
				return
			}
			from, more = page.Next, page.More
		}
	}
}

// cursorAfter returns the listing cursor that follows the named object, or the start of the pool if name is empty.
func (p Pool) cursorAfter(ctx context.Context, namespace, name string) (wire.Cursor, error) {
	_, pool, err := p.inMap(ctx, MapOptions{})
	if err != nil {
		return wire.Cursor{}, p.wrap("list", "", err)
	}
	if name == "" {
		return wire.Cursor{}, nil
	}
	last := placement.Object{Name: name, Namespace: namespace}
	return wire.Cursor{Hash: last.Hash(pool), Namespace: namespace, Name: name + "\x00"}, nil
}

// listedInfo is an element of a listing. err is set for an object whose record is corrupt.
type listedInfo struct {
	Info
	err error
}

// infosOf returns an Info for each object in page that matches opt. It skips void records, which are placeholders that
// only track puts in progress for an object that does not exist.
func (p Pool) infosOf(ctx context.Context, page []wire.Listed, opt *ListOptions) ([]listedInfo, error) {
	infos := make([]listedInfo, len(page))
	team := newTeam(ctx, 4*p.c.cfg.Parallel)
	for i, o := range page {
		isChunk := opt.AllNamespaces && strings.HasPrefix(o.Namespace, wire.PiecesNamespace)
		if !strings.HasPrefix(o.Name, opt.Prefix) || isChunk {
			continue
		}
		in := p
		in.ns = o.Namespace
		if o.Lost {
			infos[i] = listedInfo{Info{Name: o.Name, Lost: true}, in.wrap("list", o.Name, errLostInSnapshot)}
			continue
		}
		if o.Corrupt {
			infos[i] = listedInfo{Info{Name: o.Name}, in.wrap("list", o.Name, errCorruptRecord)}
			continue
		}
		if o.Size > 0 {
			infos[i].Info = Info{Name: o.Name, Size: o.Size, Version: o.Version, Modified: time.UnixMilli(int64(o.Modified))}
			continue
		}
		ok := team.start(func(ctx context.Context) error {
			h, _, err := in.readHead(ctx, o.Name)
			if errors.Is(err, ErrDamaged) { // the listing has not noticed it
				infos[i] = listedInfo{Info{Name: o.Name}, in.wrap("list", o.Name, err)}
				return nil
			}
			if err == nil && h.exists() {
				infos[i].Info = h.info(o.Name)
			}
			return err
		})
		if !ok {
			break
		}
	}
	if err := team.wait(); err != nil {
		return nil, p.wrap("list", "", err)
	}
	for i, o := range page {
		infos[i].OmapBytes = o.OmapBytes
		if opt.AllNamespaces {
			infos[i].Namespace = o.Namespace
		}
	}
	return slices.DeleteFunc(infos, func(l listedInfo) bool { return l.Name == "" }), nil // drop the skipped entries
}
