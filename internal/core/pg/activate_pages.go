package pg

import (
	"cmp"
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An activation carries log entries and request results, and its reply carries a missing set. Each travels in pages.
// The receiver of a page asks for the next one, so a PG never has more than one page in flight to a member (5.16):
//
//	primary   entries ─▶            ─▶ entries, results ─▶                ─▶ "missing after X?" ─▶
//	replica              "I have n"                        merges the log,                         rest of the
//	                                                       missing up to X                         missing set

const (
	pageBytes = 1 << 20 // a page ends once it has about this many bytes
	itemBytes = 128     // upper bound on the encoded size of a page's item, without its object's name
)

// pageLen returns how many of n items fit in a page. nameBytes returns the length of an item's namespace and name.
func (h *host) pageLen(n int, nameBytes func(i int) int) int {
	bytes := 0
	for i := range n {
		if i == h.settings.PageItems || bytes >= pageBytes {
			return i
		}
		bytes += itemBytes + nameBytes(i)
	}
	return n
}

// entryPage returns a copy of the leading entries that fit in a page.
func (h *host) entryPage(entries []wire.PGEntry) []wire.PGEntry {
	return slices.Clone(entries[:h.pageLen(len(entries), func(i int) int {
		return len(entries[i].Object.Namespace) + len(entries[i].Object.Name)
	})])
}

// activationPage returns the next message of a member's activation.
func (p *peering) activationPage(q *peer) *wire.PGActivate {
	a := *q.activation
	total, skip := len(a.Entries)+len(a.Dups), int(a.Skip)
	dups := a.Dups[max(0, skip-len(a.Entries)):]
	a.Entries = p.host.entryPage(a.Entries[min(skip, len(a.Entries)):])
	a.Dups = nil
	if skip+len(a.Entries) >= len(q.activation.Entries) {
		a.Dups = dups[:min(len(dups), p.settings.PageItems-len(a.Entries))]
	}
	if a.More = skip+len(a.Entries)+len(a.Dups) < total; a.More {
		p.host.sometimes("pg activates a member in pages")
	}
	return &a
}

// assembleActivation collects the pages of an activation. It returns the whole activation once the last page has
// arrived, and otherwise asks for the next page and returns nil.
func (rep *replica) assembleActivation(a *wire.PGActivate) *wire.PGActivate {
	if a.MissingAfter != (wire.PGObject{}) { // only an activated replica can be asked this
		return nil
	}
	if a.Skip == 0 && !a.More {
		return a
	}
	switch cmp.Or(cmp.Compare(a.Round, rep.pages.Round), cmp.Compare(a.Number, rep.pages.Number)) {
	case -1:
		return nil // the primary has replaced this activation
	case 1:
		rep.pages = wire.PGActivate{PGHead: a.PGHead, Number: a.Number}
	}
	got := &rep.pages
	received := func() uint64 { return uint64(len(got.Entries) + len(got.Dups)) }
	if a.Skip == received() {
		got.Entries, got.Dups = append(got.Entries, a.Entries...), append(got.Dups, a.Dups...)
	}
	if a.More || a.Skip+uint64(len(a.Entries)+len(a.Dups)) != received() {
		if received() > 0 {
			rep.host.send(rep.iv.Primary, wire.Data, wire.TypePGActivated, a.Round,
				&wire.PGActivated{Number: a.Number, Received: received()}, nil)
		}
		return nil
	}
	whole := *a
	whole.Entries, whole.Dups = got.Entries, got.Dups
	return &whole
}

// missingPage returns the page of the missing set that an activation requests, and whether more pages follow. Until the
// primary has the last page it sends no writes, so the set can only shrink in the meantime.
func (c *localReplica) missingPage(a *wire.PGActivate) (page []wire.PGMissing, more bool) {
	keys := c.missing.keys
	if a.MissingAfter != (wire.PGObject{}) {
		at, _ := slices.BinarySearchFunc(keys, c.host.keyOf(a.MissingAfter).Next(), store.Key.Compare)
		keys = keys[at:]
	}
	for _, k := range keys[:c.host.pageLen(len(keys), func(i int) int { return len(keys[i].Namespace) + len(keys[i].Name) })] {
		page = append(page, c.missing.need[k])
	}
	return page, len(page) < len(keys)
}

// assembleReply handles one reply to a member's activation, and reports whether it is the last one. Otherwise it
// continues with the next page, unless the reply is a duplicate.
func (p *peering) assembleReply(q *peer, r *wire.PGActivated) bool {
	a := q.activation
	switch {
	case r.Received > 0:
		if r.Number != a.Number || r.Received <= a.Skip || r.Received >= uint64(len(a.Entries)+len(a.Dups)) {
			return false
		}
		a.Skip = r.Received
	case r.MissingAfter != a.MissingAfter: // not the page that was requested
		return false
	case r.More && len(r.Missing) == 0: // no object for the next page to start after
		return false
	default:
		a.Entries, a.Dups, a.Skip = nil, nil, 0 // the member has stored them
		q.listed = append(q.listed, r.Missing...)
		if !r.More {
			return true
		}
		p.host.sometimes("pg receives a missing set in pages")
		a.MissingAfter = r.Missing[len(r.Missing)-1].Object
	}
	q.activationSent = unsent
	p.sendActivations()
	return false
}

// isNewerActivation reports whether the primary has replaced activation b with a.
func isNewerActivation(a, b *wire.PGActivate) bool {
	return cmp.Or(cmp.Compare(a.Round, b.Round), cmp.Compare(a.Number, b.Number)) > 0
}

// withoutLog returns the part of an activation that its reply needs. Each resend would otherwise keep another page in
// memory until the disk has caught up.
func withoutLog(a *wire.PGActivate) *wire.PGActivate {
	head := *a
	head.Entries, head.Dups = nil, nil
	return &head
}

// weightOf returns roughly how much memory an activation takes in the store's queue. It returns 0 if the OSD has no log
// budget, and for the few entries of an ordinary failover, which must not wait behind data.
func (h *host) weightOf(a *wire.PGActivate) int {
	const few, queuedItemBytes = 256, 400
	items := len(a.Entries) + len(a.Dups)
	if items <= few || h.cfg.Logs.share() == 0 {
		return 0
	}
	return items * queuedItemBytes
}
