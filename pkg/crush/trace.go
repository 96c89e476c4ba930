package crush

// Tracer receives the steps, draws and decisions of a Mapper, so that a mapping can be explained.
type Tracer interface {
	Step(Step)
	Draw(Draw)
	Decide(Decision)
}

// Draw records one pseudo-random choice of an item from a bucket.
type Draw struct {
	Bucket  ItemID
	Attempt uint32 // Ceph's r
	Leaf    bool   // the draw belongs to chooseleaf's nested search for a device
	Winner  ItemID
	Straws  []Straw2Draw // for a straw2 bucket: the straw of each item
}

// Decision records whether the item that a descent found for a position was accepted.
type Decision struct {
	Position int
	Leaf     bool
	Item     ItemID // None if the descent found no item
	Outcome  Outcome
}

// Straw2Draw is the straw of one item in a straw2 bucket. Quotient is −ln(u)/weight in Ceph's fixed point, and the
// smallest one wins. Items with weight 0 cannot win.
type Straw2Draw struct {
	Item     ItemID
	Weight   Weight
	U        uint16
	Quotient uint64
}

// Outcome indicates whether an item was accepted, or why it was rejected.
type Outcome uint8

const (
	Accepted  Outcome = iota
	Collision         // the item was already chosen
	Out               // the device is rejected for this input, because of its reweight
	NoLeaf            // there is no acceptable device below the bucket
	Empty             // the descent reached a bucket without items
	DeadEnd           // the descent reached a device while looking for a bucket
)

func (o Outcome) String() string {
	return [...]string{"accepted", "collision", "out", "no leaf", "empty bucket", "dead end"}[o]
}

func (c *chooser) traceDraw(b *bucket, r uint32, position, winner int, straws bool) {
	d := Draw{Bucket: b.id, Attempt: r, Leaf: c.isLeaf, Winner: b.items[winner]}
	if straws {
		weights, ids := b.weights, b.items
		if c.set != nil {
			weights, ids = c.set.override(b, position)
		}
		for i, id := range ids {
			s := Straw2Draw{Item: b.items[i], Weight: weights[i], U: uint16(b.hash.hash3(c.x, uint32(id), r))}
			if s.Weight > 0 {
				s.Quotient = negLog(s.U) / uint64(s.Weight)
			}
			d.Straws = append(d.Straws, s)
		}
	}
	c.trace.Draw(d)
}
