package messenger

// callTable looks up outstanding calls by request id.
//
// The ids that the messenger chooses are consecutive, and calls complete roughly in the order in which they started, so
// calls are kept in a ring indexed by id. A call that still occupies its slot when a newer call needs that slot is
// moved to a map. The map also holds the calls whose ids the caller chose.
type callTable struct {
	ring   []call // length is a power of two; a slot is free if its done function is nil
	inRing int
	others map[uint64]*call
}

const minRing = 16

func (t *callTable) len() int { return t.inRing + len(t.others) }

// get returns the call with the given id, or nil if there is none.
func (t *callTable) get(id uint64) *call {
	if c := t.slot(id); c != nil && c.id == id && c.done != nil {
		return c
	}
	return t.others[id]
}

// slot returns the ring slot for an id.
func (t *callTable) slot(id uint64) *call {
	if len(t.ring) == 0 {
		return nil
	}
	return &t.ring[id&uint64(len(t.ring)-1)]
}

func (t *callTable) put(c *call) {
	if c.id&ownIDBit == 0 {
		t.putAside(c)
		return
	}
	if 2*t.inRing >= len(t.ring) {
		t.grow()
	}
	at := t.slot(c.id)
	if at.done != nil {
		t.putAside(at)
		t.inRing--
	}
	*at = *c
	t.inRing++
}

func (t *callTable) putAside(c *call) {
	if t.others == nil {
		t.others = make(map[uint64]*call)
	}
	own := *c
	t.others[c.id] = &own
}

func (t *callTable) grow() {
	old := t.ring
	t.ring, t.inRing = make([]call, max(minRing, 2*len(old))), 0
	for i := range old {
		if c := &old[i]; c.done != nil { // calls that had distinct slots in the old ring cannot collide in the new one
			*t.slot(c.id) = *c
			t.inRing++
		}
	}
}

// take removes a call and returns it.
func (t *callTable) take(id uint64) (call, bool) {
	c := t.get(id)
	if c == nil {
		return call{}, false
	}
	taken := *c
	if at := t.slot(id); c == at {
		*at = call{}
		t.inRing--
	} else {
		delete(t.others, id)
	}
	return taken, true
}

// ids returns the ids of all calls, in no particular order.
func (t *callTable) ids() []uint64 {
	ids := make([]uint64, 0, t.len())
	for i := range t.ring {
		if t.ring[i].done != nil {
			ids = append(ids, t.ring[i].id)
		}
	}
	for id := range t.others {
		ids = append(ids, id)
	}
	return ids
}
