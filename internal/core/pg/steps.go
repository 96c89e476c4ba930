package pg

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// projected is the state that an object will have once all in-flight writes are applied (7.1).
type projected struct {
	exists   bool
	size     uint64
	version  wire.PGVersion
	modified osdmap.UnixMilli
	attrs    []store.Attr
	rows     uint64 // upper bound on the number of omap entries; see checkOmap
	// upper bound on the size of the omap's keys and values; only meaningful in an erasure-coded pool
	omapBytes uint64

	// ownsAttrs is true once the write that is being planned has copied attrs. attrBytes is then their total size.
	ownsAttrs bool
	attrBytes int

	corrupt bool // the object's state is unknown because of corruption, so it can only be removed (8.6)
	// misplaced lists the corrupt keys under which records of this object are stored. Removing the object also removes
	// those records.
	misplaced []store.Key
}

// maxSteps is the maximum number of steps in a request. Steps that set, remove or scan omap keys do not count toward
// it, because they are limited by checkSize or by the size of the reply.
const maxSteps = 1024

// plan executes steps against a projected object. If a step fails, the results contain its error code. Otherwise plan
// returns the steps to log and replicate. The returned steps no longer depend on the object's state, so the replicas
// can apply them unconditionally.
func (p projected) plan(steps []wire.Step, bulk []byte) (next projected, changes []wire.Step, data []byte, results []wire.Result) {
	if p.corrupt && !startsWithRemoval(steps) {
		return p, nil, nil, []wire.Result{{Code: wire.Damaged}}
	}
	next = p
	next.ownsAttrs = false
	changes = make([]wire.Step, 0, len(steps))
	var kept keptBulk
	for i, s := range steps {
		var mine []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			mine, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		if code := next.step(&s, mine); code != 0 {
			return p, nil, nil, append(make([]wire.Result, i, i+1), wire.Result{Code: code})
		}
		if s.Op.Compares() {
			kept.skip(mine)
			continue
		}
		used := clipBounds(&s, mine)
		changes = append(changes, s)
		kept.add(mine[:used])
		kept.skip(mine[used:])
	}
	return next, changes, kept.data, nil
}

// clipBounds shortens the keys of a step that removes omap entries, if they are longer than any stored key. That does
// not change which entries the step removes, but a store may have to record the range. It returns how many bytes of
// the step's data remain in use.
func clipBounds(s *wire.Step, data []byte) int {
	if s.Op != wire.StepRemoveOmap && s.Op != wire.StepRemoveOmapRange {
		return len(data)
	}
	n := min(len(s.Name), store.MaxRowKey+1)
	for n < len(s.Name) && !utf8.RuneStart(s.Name[n]) { // a name has to be UTF-8
		n++
	}
	s.Name, s.Length = s.Name[:n], uint64(min(len(data), store.MaxRowKey+1))
	return int(s.Length)
}

// keptBulk collects the payload bytes of the steps that are replicated, omitting the operands of comparison steps. It
// avoids copying as long as those operands are only at the start or the end of the request's payload.
type keptBulk struct {
	data    []byte
	skipped bool // some data was left out since the last add
}

func (k *keptBulk) skip(data []byte) { k.skipped = k.skipped || len(data) > 0 }

// add appends data, which must directly follow the last added or skipped bytes in the request's payload buffer.
func (k *keptBulk) add(data []byte) {
	switch {
	case len(data) == 0:
		return
	case len(k.data) == 0:
		k.data = data
	case k.skipped:
		k.data = slices.Concat(k.data, data)
	case cap(k.data) > len(k.data) && &k.data[:len(k.data)+1][len(k.data)] == &data[0]:
		k.data = k.data[:len(k.data)+len(data)]
	default: // an earlier skip forced a copy, so the data is no longer contiguous
		k.data = slices.Concat(k.data, data)
	}
	k.skipped = false
}

// step applies a step to the object and returns an error code if it fails. It rewrites the step so that it no longer
// depends on the object's state.
func (p *projected) step(s *wire.Step, data []byte) wire.Code {
	n := uint64(len(data))
	switch s.Op {
	case wire.StepCreate:
		p.exists = true
	case wire.StepAppend:
		s.Op, s.Offset = wire.StepWrite, p.size
		return p.write(s.Offset, n)
	case wire.StepWrite:
		return p.write(s.Offset, n)
	case wire.StepWriteFull:
		if n > store.MaxObject {
			return wire.TooLarge
		}
		p.exists, p.size = true, n
	case wire.StepTruncate:
		if s.Offset > store.MaxObject {
			return wire.TooLarge
		}
		p.exists, p.size = true, s.Offset
	case wire.StepZero, wire.StepClearOmap:
		return p.mustExist()
	case wire.StepRemove:
		if !p.exists {
			return wire.NotFound
		}
		*p = projected{}
	case wire.StepSetXattr:
		return p.setAttr(s.Name, data)
	case wire.StepRemoveXattr:
		if _, ok := p.attr(s.Name); !ok {
			return wire.NotFound
		}
		p.discountAttr(s.Name)
		p.attrs = store.RemoveAttr(p.attrs, s.Name)
	case wire.StepSetOmap:
		if len(s.Name) == 0 {
			return wire.Denied
		}
		if len(s.Name) > store.MaxRowKey || n > store.MaxRowValue {
			return wire.TooLarge
		}
		p.exists = true
		p.rows++
		p.omapBytes += uint64(len(s.Name)) + n
	case wire.StepRemoveOmap, wire.StepRemoveOmapRange:
		return p.mustExist()
	case wire.StepSetModified:
		if s.Offset > maxModified {
			return wire.TooLarge
		}
		return p.mustExist()
	case wire.StepIsXattr, wire.StepInitXattr, wire.StepRemoveVoid:
		if op := p.choose(s); op != s.Op {
			s.Op, s.OrSet = op, false
			return p.step(s, data)
		}
		return p.compare(s, data)
	default:
		return p.compare(s, data)
	}
	return 0
}

// kindVoid is the value of attrKind on a record that only holds the markers of large puts in progress.
const kindVoid = "void"

// choose returns the basic operation that a step amounts to for this object, so that replicas of every release can apply
// it (7.12). A step that does nothing becomes a comparison that holds.
func (p *projected) choose(s *wire.Step) wire.StepOp {
	switch s.Op {
	case wire.StepIsXattr:
		if value, ok := p.attr(s.Name); s.OrSet && (!ok || string(value) == kindVoid) {
			return wire.StepSetXattr
		}
		return s.Op
	case wire.StepInitXattr:
		if !p.exists {
			return wire.StepSetXattr
		}
	case wire.StepRemoveVoid:
		if kind, _ := p.attr(attrKind); len(p.attrs) == 1 && string(kind) == kindVoid {
			return wire.StepRemove
		}
	}
	if p.exists {
		return wire.StepExists
	}
	return wire.StepAbsent
}

func (p *projected) mustExist() wire.Code {
	if !p.exists {
		return wire.NotFound
	}
	return 0
}

func (p *projected) write(off, n uint64) wire.Code {
	if off > store.MaxObject || off+n > store.MaxObject || n > store.MaxWrite {
		return wire.TooLarge
	}
	p.exists = true
	if n > 0 {
		p.size = max(p.size, off+n)
	}
	return 0
}

func (p *projected) attr(name string) ([]byte, bool) {
	at, ok := slices.BinarySearchFunc(p.attrs, name, func(a store.Attr, name string) int {
		return strings.Compare(a.Name, name)
	})
	if !ok {
		return nil, false
	}
	return p.attrs[at].Value, true
}

// discountAttr prepares for replacing or removing an attribute. A write copies and measures the attributes only once,
// because it may change a thousand of them in an object that has tens of thousands.
func (p *projected) discountAttr(name string) {
	if !p.ownsAttrs {
		p.attrs, p.attrBytes, p.ownsAttrs = slices.Clone(p.attrs), sizeOfAttrs(p.attrs), true
	}
	if value, ok := p.attr(name); ok {
		p.attrBytes -= len(name) + len(value)
	}
}

// countAttrs returns the number of attributes whose names start with prefix.
func (p *projected) countAttrs(prefix string) uint64 {
	n := uint64(0)
	for _, a := range p.attrs {
		if strings.HasPrefix(a.Name, prefix) {
			n++
		}
	}
	return n
}

func (p *projected) setAttr(name string, value []byte) wire.Code {
	if name == "" || name == attrRestoring {
		return wire.Denied
	}
	p.discountAttr(name)
	if p.attrBytes += len(name) + len(value); len(name) > store.MaxAttrName || p.attrBytes > store.MaxAttrs {
		return wire.TooLarge
	}
	// Clone value, because its buffer may be recycled before the object's next write.
	p.exists, p.attrs = true, store.SetAttr(p.attrs, name, bytes.Clone(value))
	return 0
}

// compare executes a step that tests the object without modifying it.
func (p *projected) compare(s *wire.Step, data []byte) wire.Code {
	op := s.Op
	if op.ComparesContent() { // projected.resolve has converted the step into a version check
		op = wire.StepIsVersion
	}
	switch op {
	case wire.StepExists:
		return p.mustExist()
	case wire.StepAbsent:
		if p.exists {
			return wire.Exists
		}
	case wire.StepIsVersion:
		if p.version != s.Version {
			return wire.Mismatch
		}
	case wire.StepIsXattr:
		value, ok := p.attr(s.Name)
		if !ok {
			return wire.NotFound
		}
		if string(value) != string(data) {
			return wire.Mismatch
		}
	case wire.StepCountXattrs:
		if !p.exists {
			return wire.NotFound
		}
		if p.countAttrs(s.Name) != s.Length {
			return wire.Mismatch
		}
	default:
		return wire.UnknownStep
	}
	return 0
}

// deletes reports whether the changes leave the object deleted.
func deletes(changes []wire.Step) bool {
	return len(changes) > 0 && changes[len(changes)-1].Op == wire.StepRemove
}

// addSteps translates a write's steps into store operations and adds them to a transaction.
func addSteps(t *store.Txn, k store.Key, changes []wire.Step, bulk []byte) {
	for _, s := range changes {
		var data []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			data, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		switch s.Op {
		case wire.StepCreate:
			t.Touch(k)
		case wire.StepWrite:
			if len(data) == 0 {
				t.Touch(k)
			} else {
				t.Write(k, s.Offset, data)
			}
		case wire.StepXor:
			t.Xor(k, s.Offset, data)
		case wire.StepWriteFull:
			t.WriteFull(k, data)
		case wire.StepTruncate:
			t.Truncate(k, s.Offset)
		case wire.StepZero:
			t.Zero(k, s.Offset, s.Length)
		case wire.StepRemove:
			t.Remove(k)
		case wire.StepSetXattr:
			t.SetAttr(k, s.Name, data)
		case wire.StepRemoveXattr:
			t.RemoveAttr(k, s.Name)
		case wire.StepSetOmap:
			if row := (store.Row{Key: s.Name, Value: data}); len(changes) <= maxOps || !extendSetOmap(t, k, row) {
				t.SetOmap(k, row)
			}
		case wire.StepRemoveOmap:
			t.DeleteOmap(k, s.Name, store.AfterRow(s.Name))
		case wire.StepRemoveOmapRange:
			// Skip an empty range, because the store would treat an empty end key as unbounded.
			if end := string(data); end > s.Name {
				t.DeleteOmap(k, s.Name, end)
			}
		case wire.StepClearOmap:
			t.DeleteOmap(k, "", "")
		case wire.StepClone:
			t.Clone(k.Head(), k)
		case wire.StepCloneOmap:
			t.CloneOmap(k.Head(), k)
		case wire.StepRestore:
			t.Clone(cloneKey(k, s.Version), k)
		default:
			// The step needs no store operation of its own. TestEveryStepIsApplied lists those steps.
		}
	}
}

// growthOf returns an upper bound, in bytes, on how much the changes can grow an object; see store.Txn.
func (h *host) growthOf(k store.Key, changes []wire.Step, bulk []byte) uint64 {
	t := h.cfg.Txns.get()
	defer h.cfg.Txns.put(t)
	addSteps(t, k, changes, bulk)
	return t.Growth()
}

// checkSteps returns an error if a request has too many steps, or invalid ones.
func checkSteps(steps []wire.Step, in wire.Uses, bulk int) *wire.Error {
	n := 0
	for i := range steps {
		switch steps[i].Op {
		case wire.StepSetOmap, wire.StepRemoveOmap, wire.StepRemoveOmapRange, wire.StepScanOmap:
		default:
			n++
		}
	}
	if n > maxSteps {
		return wire.TooLarge.Errorf("%d steps besides those for omap keys, the limit is %d", n, maxSteps)
	}
	e, _ := errors.AsType[*wire.Error](wire.CheckSteps(steps, in, bulk))
	return e
}
