package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A store commits in order, so a small object that a client is waiting for becomes durable only after all the large
// parts that recovery has queued before it. A read need not wait for that: it can be served from the reply to the pull
// (8.8).

// pulledCopy is a whole object without an omap, which has been pulled but is not durable yet. It has only the methods
// of a store.Reader that readSteps calls, and they ignore the key.
type pulledCopy struct {
	store.Reader
	info  store.Info
	attrs []store.Attr
	data  []byte // valid until the transfer ends
}

func (c *pulledCopy) Attrs(store.Key) ([]store.Attr, store.Info, error) { return c.attrs, c.info, nil }

func (c *pulledCopy) Read(dst []byte, _ store.Key, off, n uint64) ([]byte, store.Info, error) {
	rest := c.data[min(off, c.info.Size):]
	return append(dst, rest[:min(n, uint64(len(rest)))]...), c.info, nil
}

func (c *pulledCopy) Omap(store.Key, string, string, int) ([]store.Row, bool, error) {
	return nil, false, nil
}

// offerEarly lets reads use an object whose last part has just been submitted, if the part is the whole object and is
// probably queued behind large ones. Otherwise a commit is quick enough to wait for.
func (rec *recovery) offerEarly(tr *transfer, p *wire.PGPush, data []byte) {
	isWhole := p.Part == 0 && p.Offset == 0 && uint64(len(data)) == p.Size && len(p.Rows) == 0
	isBehindLarge := len(data) < largePart && rec.cfg.Parts.isBusy(rec.now.Mono)
	if !isWhole || !isBehindLarge || !tr.isPlain() || !rec.own.backend.storesCopies() {
		return
	}
	info := store.Info{Size: p.Size, Version: store.Version(tr.need), Modified: p.Modified}
	tr.early = &pulledCopy{info: info, data: data}
	for _, a := range p.Attrs { // sorted, as the source's store has returned them
		tr.early.attrs = append(tr.early.attrs, store.Attr{Name: a.Name, Value: a.Value})
	}
	if tr.client {
		rec.pace().pulledForClient(tr.bytes, tr.startedAt)
	}
	rec.clients.runKey(tr.key)
}

// earlyCopy returns the pulled copy of a missing object if a read may use it, and nil otherwise. The copy may never
// become durable here, so it does not count as one of the two replicas that a read needs (8.7).
func (rec *recovery) earlyCopy(k store.Key) *pulledCopy {
	tr := rec.findTransfer(k, nil)
	if tr == nil || tr.early == nil || !rec.own.missing.needs(k, tr.need) || rec.isRepairing(k) || rec.isUnfound(k) {
		return nil
	}
	holders := 0
	for _, q := range rec.group.members() {
		hasFailed := slices.Contains(tr.tried, q.id) || slices.Contains(tr.corruptAt, q.id)
		if q.countsAsReplica(k) && !hasFailed {
			holders++
		}
	}
	if holders < 2 {
		return nil
	}
	return tr.early
}

// startMissing serves a read of an object that this OSD is missing from its pulled copy, if it can. Every other
// operation waits for the object's recovery.
func (qu *queue) startMissing(o *object, op *operation) outcome {
	pulled := qu.recovery.earlyCopy(o.key)
	isHeadRead := op.read != nil && op.read.Snap == 0
	if pulled != nil && isHeadRead && o.writers == 0 && qu.lease.isHeld() {
		a := readSteps(pulled, o.key, op.read.Steps, op.bulk, false)
		if a.err == nil && qu.group.checkAgainstLog(o.key, a.reply.Version) == nil {
			op.traced.waited(qu.now)
			qu.endRead(op, a)
			return finished
		}
	}
	qu.recovery.demand(o.key)
	return waiting
}
