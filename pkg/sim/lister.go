package sim

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/wire"
)

// lister is a client that repeatedly lists the objects in each pool. It uses very small pages, so that PGs are likely
// to split in the middle of a listing. It exists only in runs that raise a pool's pg_num.
type lister struct {
	*client
	rand *core.Rand
}

// listing is one pass over a pool.
type listing struct {
	pool     *createdPool
	began    time.Duration
	existing []string       // objects that certainly existed when the listing started
	times    map[string]int // how often each object has been returned
}

// startLister adds the lister, unless it already exists.
func (cs *clientSet) startLister() {
	if cs.lister == nil {
		cs.lister = &lister{cs.add("lister", false), core.RandFor(cs.c.cfg.Seed, "lister")}
		cs.lister.n.Start()
		cs.lister.beginListing()
	}
}

func (l *lister) beginListing() {
	c := l.c
	pass := &listing{pool: &c.pools[l.rand.IntN(len(c.pools))], began: c.w.now, times: map[string]int{}}
	for _, name := range c.names {
		if w, known := l.set.ledger.acked[name]; known && !w.removed && !l.set.ledger.mayHaveBeenRemoved(name) && c.poolOf(name) == pass.pool {
			pass.existing = append(pass.existing, name)
		}
	}
	l.requestPage(pass, wire.Cursor{})
}

// requestPage requests a page after a pause, and continues the listing with the result. It retries a page that fails.
func (l *lister) requestPage(pass *listing, from wire.Cursor) {
	l.c.w.After(randomDuration(l.rand, 0, 200*time.Millisecond), func() {
		if l.stopped {
			return
		}
		l.submit(func(t core.Token) core.Event {
			return objecter.ListPool{Token: t, Pool: objecter.Pool{Name: pass.pool.Name}, From: from, Max: uint32(1 + l.rand.IntN(3))}
		}, func(d objecter.Done) {
			page, ok := d.Body.(*wire.ListReply)
			if !ok || d.Err != nil {
				l.requestPage(pass, from)
				return
			}
			for _, o := range page.Objects {
				pass.times[o.Name]++
			}
			if page.More {
				l.requestPage(pass, page.Next)
				return
			}
			l.set.checkListing(pass)
			l.beginListing()
		})
	})
}

// checkListing checks that a listing returned no object twice and included every object that existed throughout (I1).
func (cs *clientSet) checkListing(pass *listing) {
	wrong := func(name string) {
		text := fmt.Sprintf("%s appears %d times in the listing that began at %v", name, pass.times[name], pass.began)
		cs.violation("a listing is wrong (I1)", text, cs.c.objectSubject(name))
	}
	for _, name := range cs.c.names {
		if pass.times[name] > 1 {
			wrong(name)
		}
	}
	for _, name := range pass.existing {
		if pass.times[name] == 0 && cs.ledger.lastRemove[name] < pass.began {
			wrong(name)
		}
	}
}
