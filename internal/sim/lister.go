package sim

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// lister is a client that repeatedly lists the objects in each pool. It uses very small pages, so that PGs are likely
// to split, peer or recover in the middle of a listing.
type lister struct {
	*client
	rand *core.Rand
}

// listing is one pass over a pool.
type listing struct {
	pool     *createdPool
	began    time.Duration
	acked    map[string]ackedWrite // each object's newest acknowledged write when the listing started
	existing []string              // objects that certainly existed when the listing started
	times    map[string]int        // how often each object has been returned
}

// startListers starts the workload's listers.
func (cs *clientSet) startListers() {
	for i := range cs.c.cfg.Workload.Listers {
		cs.addLister(fmt.Sprint("lister", i), i%2 == 0)
	}
}

// ensureLister starts a lister, unless the run has one.
func (cs *clientSet) ensureLister() {
	if len(cs.listers) == 0 {
		cs.addLister("lister", false)
	}
}

func (cs *clientSet) addLister(name string, hints bool) {
	l := &lister{cs.add(name, hints), core.RandFor(cs.c.cfg.Seed, name)}
	cs.listers = append(cs.listers, l)
	l.n.Start()
	l.beginListing()
}

func (l *lister) beginListing() {
	c, ledger := l.c, l.set.ledger
	pass := &listing{
		pool: &c.pools[l.rand.IntN(len(c.pools))], began: c.w.now, acked: map[string]ackedWrite{}, times: map[string]int{},
	}
	for _, name := range c.names {
		w, known := ledger.acked[name]
		if !known || c.poolOf(name) != pass.pool {
			continue
		}
		pass.acked[name] = w
		mayVanish := ledger.mayHaveBeenRemoved(name) && (ledger.mayBeRemovedLate(name) || l.set.isRemoving(name))
		if !w.removed && !mayVanish {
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
				l.set.checkListed(pass, &o)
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

func (cs *clientSet) listingIsWrong(pass *listing, name, format string, args ...any) {
	text := fmt.Sprintf("%s %s in the listing that began at %v", name, fmt.Sprintf(format, args...), pass.began)
	cs.wrongData("a listing is wrong (I1)", text, cs.c.objectSubject(name))
}

// checkListed checks that a listed object reflects every write and removal that was acknowledged before the listing
// started, and that its size and time belong to its version (I1).
func (cs *clientSet) checkListed(pass *listing, o *wire.Listed) {
	w, known := pass.acked[o.Name]
	switch {
	case !known || o.Corrupt:
	case o.Version.Compare(w.version) < 0 && w.removed:
		cs.listingIsWrong(pass, o.Name, "was removed in version %v, but has version %v", w.version, o.Version)
	case o.Version.Compare(w.version) < 0:
		cs.listingIsWrong(pass, o.Name, "was written in version %v, but has version %v", w.version, o.Version)
	default:
		if info, ok := cs.c.storedRecord(o.Name, o.Version); ok && (info.Size != o.Size || info.Modified != o.Modified) {
			cs.listingIsWrong(pass, o.Name, "has %d bytes and the time %d in version %v, but %d bytes and the time %d",
				info.Size, info.Modified, o.Version, o.Size, o.Modified)
		}
	}
}

// storedRecord returns the record of a version of an object, if an OSD still has that version.
func (c *Cluster) storedRecord(name string, v wire.PGVersion) (store.Info, bool) {
	key := c.keyOf(name)
	for _, o := range c.osds {
		if info, err := o.Store().Stat(key); err == nil && info.Version == store.Version(v) {
			return info, true
		}
	}
	return store.Info{}, false
}

// checkListing checks that a listing returned no object twice and included every object that existed throughout (I1).
func (cs *clientSet) checkListing(pass *listing) {
	for _, name := range cs.c.names {
		if pass.times[name] > 1 {
			cs.listingIsWrong(pass, name, "appears %d times", pass.times[name])
		}
	}
	for _, name := range pass.existing {
		if pass.times[name] == 0 && cs.ledger.lastRemove[name] < pass.began {
			cs.listingIsWrong(pass, name, "does not appear")
		}
	}
}
