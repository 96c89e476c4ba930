package serve

import (
	"context"
	"errors"
	"iter"
	"time"

	"zeph/internal/view/browse"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// pgPatience is how long a listing waits for a PG that is not known to be blocked, before it goes on without it.
const pgPatience = 2 * time.Second

var errSilentPG = errors.New("a PG does not reply")

func listObjects(ctx context.Context, s *Server, q *objectRequest) (any, error) {
	match := q.args.Get("match")
	l := &lister{pool: q.pool, blocked: s.feed.blockedPGs(time.Now()), after: q.args.Get("after"), limit: browse.Needs(match)}
	return browse.Page(l.objects(ctx), match), nil
}

// lister lists the objects of those PGs in a pool that serve clients.
type lister struct {
	pool    client.Pool
	blocked map[string]bool // by PG
	after   string          // the last name that was listed
	limit   int             // the most objects that the caller reads

	awaited string // the PG that was asked last
}

// objects iterates over the objects, and yields a browse.BlockedPG for each PG that it leaves out.
func (l *lister) objects(ctx context.Context) iter.Seq2[browse.StoredObject, error] {
	return func(yield func(browse.StoredObject, error) bool) {
		for errors.Is(l.resume(ctx, yield), errSilentPG) {
			l.blocked[l.awaited] = true
		}
	}
}

// skipper makes a function a client.PGSkipper.
type skipper func(osdmap.PGID) bool

func (s skipper) SkipPG(pg osdmap.PGID) bool { return s(pg) }

// resume continues the listing. It returns errSilentPG if the awaited PG takes too long, and otherwise nil.
func (l *lister) resume(ctx context.Context, yield func(browse.StoredObject, error) bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(pgPatience, func() { cancel(errSilentPG) })
	defer watchdog.Stop()
	var skipped []string // not reported yet
	skip := func(pg osdmap.PGID) bool {
		if l.blocked[pg.String()] {
			skipped = append(skipped, pg.String())
			return true
		}
		l.awaited = pg.String()
		watchdog.Reset(pgPatience)
		return false
	}
	reportSkipped := func() bool {
		for ; len(skipped) > 0; skipped = skipped[1:] {
			if !yield(browse.StoredObject{}, browse.BlockedPG(skipped[0])) {
				return false
			}
		}
		return true
	}
	for info, err := range l.pool.List(ctx, client.ListOptions{After: l.after, Limit: l.limit, Skip: skipper(skip)}) {
		o := storedObject(info)
		switch {
		case info.Name != "": // an error means that its record is corrupt, which is no reason to end the listing
			l.after, o.Corrupt, err = info.Name, err != nil, nil
		case errors.Is(context.Cause(ctx), errSilentPG):
			return errSilentPG
		}
		if !reportSkipped() || !yield(o, err) {
			return nil
		}
	}
	reportSkipped()
	return nil
}
