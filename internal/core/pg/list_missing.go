package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The missing set tells the primary which objects its store has wrong, and which version each should have. A listing
// also needs their sizes and times, so the primary asks the other acting members for their records (8.9). A record
// counts only if it has exactly the needed version, which makes it irrelevant when or how reliably it was read.

// inquiry collects the records of the missing objects that one page may show.
type inquiry struct {
	number  uint64
	keys    []store.Key                 // the objects to describe, in order
	records map[store.Key]wire.PGRecord // what has arrived for them
	replied []osdmap.OSDID
	sent    time.Duration // when the request was last sent
}

// missingFrom returns the next missing objects in a listing's order, and the head of the one after them, if any. It
// limits their number, but never separates a head and its clones.
func (li *lister) missingFrom(l *listing) (keys []store.Key, end *store.Key) {
	at, _ := slices.BinarySearchFunc(li.own.missing.keys, listStart(li.own.span(), &l.list), store.Key.Compare)
	keys = li.own.missing.keys[at:]
	for n := min(store.MaxPage, li.settings.PageItems); n < len(keys); n++ {
		if head := keys[n].Head(); head != keys[n-1].Head() {
			return keys[:n], &head
		}
	}
	return keys, nil
}

// mayShow reports whether a listing may include an object at a version. Only a clone's record tells for certain,
// because a loss marker serves fewer snapshots than its version suggests.
func (li *lister) mayShow(l *wire.List, k store.Key, v wire.PGVersion) bool {
	switch {
	case !l.All && k.Namespace != l.Namespace:
		return false
	case l.Snap == 0:
		return !k.IsClone()
	case li.own.mayBeDetached(k) && !li.queue.recovery.isCorruptEverywhere(k): // its snapshots may yet change (25.13)
		return true
	}
	return serves(k, store.Version(v), l.Snap)
}

// newInquiry returns the inquiry for a listing's next page. It is empty if the page needs no missing object.
func (li *lister) newInquiry(l *listing) *inquiry {
	in := &inquiry{sent: never}
	keys, _ := li.missingFrom(l)
	for _, k := range keys {
		if li.mayShow(&l.list, k, li.own.missing.need[k].Need) {
			in.keys = append(in.keys, k)
		}
	}
	if len(in.keys) > 0 {
		in.number, in.records = li.group.newNumber(), map[store.Key]wire.PGRecord{}
	}
	return in
}

// unanswered returns the objects for which an inquiry still needs a member's records.
func (li *lister) unanswered(in *inquiry, q *peer) []wire.PGObject {
	if !q.activated || slices.Contains(in.replied, q.id) {
		return nil
	}
	var objects []wire.PGObject
	for _, k := range in.keys {
		if _, isDescribed := in.records[k]; !isDescribed && li.own.missing.has(k) && q.countsAsReplica(k) {
			objects = append(objects, objectOf(k))
		}
	}
	return objects
}

// inquire sends or resends a listing's inquiry, and reports whether no more records can be expected. It asks all
// members at once, so that one slow disk does not delay the listing.
func (li *lister) inquire(l *listing) (done bool) {
	in := l.inquiry
	if len(in.keys) == 0 {
		return true
	}
	isDue := li.host.shouldRepeat(in.sent)
	if isDue {
		in.sent = li.now.Mono
	}
	done = true
	for _, q := range li.group.members() {
		objects := li.unanswered(in, q)
		if len(objects) == 0 {
			continue
		}
		done = false
		if isDue {
			ask := &wire.PGDescribe{Number: in.number, Objects: objects, Omap: l.list.Omap}
			li.group.sendTo(q.id, wire.Data, wire.TypePGDescribe, ask, nil)
		}
	}
	return done
}

// handleDescribed handles a member's reply to an inquiry.
func (li *lister) handleDescribed(from osdmap.OSDID, d *wire.PGDescribed) {
	for _, l := range li.lists {
		in := l.inquiry
		if in == nil || len(in.keys) == 0 || in.number != d.Number || slices.Contains(in.replied, from) {
			continue
		}
		in.replied = append(in.replied, from)
		for _, record := range d.Records {
			if k := li.host.keyOf(record.Object); li.own.missing.needs(k, record.Version) {
				in.records[k] = record
			}
		}
	}
	li.serveLists()
}

// addStandIns tells a query what to list in place of the missing objects. It returns those that the listing may show,
// but that no member has described. The page ends before the first of them.
func (li *lister) addStandIns(query *pageQuery, l *listing) (undescribed []store.Key) {
	in := l.inquiry
	var keys []store.Key
	keys, query.end = li.missingFrom(l)
	for _, k := range keys {
		need := li.own.missing.need[k].Need
		record, isDescribed := in.records[k]
		isUnknown := li.mayShow(&l.list, k, need) && (!isDescribed || record.Version != need)
		if isUnknown && !li.queue.recovery.isCorruptEverywhere(k) {
			undescribed = append(undescribed, k)
			continue
		}
		// An object that the listing does not show needs a stand-in too, which hides its outdated record.
		info := store.Info{Version: store.Version(need), Size: record.Size, Modified: record.Modified}
		standIn := pageItem{Item: store.Item{Key: k, Info: info, Damaged: isUnknown}, isStandIn: true, omapBytes: record.OmapBytes}
		query.standIns = append(query.standIns, standIn)
	}
	if len(in.records) > 0 {
		li.host.sometimes("pg lists an object that it is missing")
	}
	if len(undescribed) > 0 {
		query.end = new(undescribed[0].Head())
	}
	return undescribed
}

// handleDescribe sends the primary this replica's records of some objects. It does not wait for submitted transactions,
// because the primary asks only for objects that this replica has stored, and does not write those that it is missing.
func (rr *recoveryReplica) handleDescribe(d *wire.PGDescribe) {
	pool := rr.cfg.PG.Pool
	rr.host.read(func(r store.Reader) any {
		reply := &wire.PGDescribed{Number: d.Number}
		for _, o := range d.Objects {
			k := keyIn(pool, o)
			info, err := r.Stat(k)
			if err != nil {
				continue
			}
			record := wire.PGRecord{Object: o, Version: wire.PGVersion(info.Version), Size: info.Size, Modified: info.Modified}
			if d.Omap {
				record.OmapBytes = listedOmapBytes(r, k, &info)
			}
			reply.Records = append(reply.Records, record)
		}
		return reply
	}, func(res any) {
		rr.host.send(rr.iv.Primary, wire.Data, wire.TypePGDescribed, d.Round, res.(*wire.PGDescribed), nil)
	})
}
