package erasure

import "slices"

// Piece is a range of columns from one shard.
type Piece struct {
	Shard int
	Range
	Data    []byte  // may be nil if the piece is only passed to CanRead
	Corrupt []Range // columns whose bytes are unknown
}

// intactUntil returns the end of the range of intact columns that starts at column, or 0 if column is not intact.
func (p *Piece) intactUntil(column uint64) uint64 {
	if column < p.From || column >= p.To {
		return 0
	}
	end := p.To
	for _, bad := range p.Corrupt {
		switch {
		case bad.From > column:
			end = min(end, bad.From)
		case column < bad.To:
			return 0
		}
	}
	return end
}

// Object holds the available shard data of one version of an object, from which it can be read or reconstructed.
type Object struct {
	Code
	Size   uint64
	Pieces []Piece
}

// run is a range of a shard's columns that can be computed from the same sources.
type run struct {
	Range
	shards []int // source shards: the shard itself, or k others to decode it from
	// The piece to read for each entry of shards. It is nil if the columns are past the end of that shard and therefore
	// read as zeros.
	pieces []*Piece
}

// runs divides a shard's columns into runs. It returns false if some columns cannot be computed.
func (o *Object) runs(shard int, columns Range) (all []run, ok bool) {
	for columns.Len() > 0 {
		r, ok := o.firstRun(shard, columns)
		if !ok {
			return nil, false
		}
		all, columns.From = append(all, r), r.To
	}
	return all, true
}

func (o *Object) firstRun(shard int, columns Range) (run, bool) {
	r := run{Range: columns}
	use := func(p *Piece) bool {
		end := p.intactUntil(r.From)
		if end > 0 {
			r.To, r.shards, r.pieces = min(r.To, end), append(r.shards, p.Shard), append(r.pieces, p)
		}
		return end > 0
	}
	for i := range o.Pieces {
		if p := &o.Pieces[i]; p.Shard == shard && use(p) {
			return r, true
		}
	}
	for other := 1; other <= o.K; other++ {
		if o.Length(other, o.Size) <= r.From {
			r.shards, r.pieces = append(r.shards, other), append(r.pieces, nil)
		}
	}
	for i := 0; i < len(o.Pieces) && len(r.shards) < o.K; i++ {
		if p := &o.Pieces[i]; !slices.Contains(r.shards, p.Shard) {
			use(p)
		}
	}
	return r, len(r.shards) == o.K
}

// CanRead reports whether the available pieces are sufficient to read or reconstruct the given columns of a shard.
func (o *Object) CanRead(shard int, columns Range) bool {
	_, ok := o.runs(shard, columns)
	return ok
}

// ReadShard fills dst with the given columns of a shard. CanRead must be true for them.
func (o *Object) ReadShard(dst []byte, shard int, columns Range) {
	o.compute(shard, columns, func(b Range) []byte { return columns.within(dst, b) })
}

// Read fills dst with a range of the object. CanRead must be true for the range's columns in every data shard.
func (o *Object) Read(dst []byte, r Range) {
	for shard := 1; shard <= o.K; shard++ {
		o.compute(shard, o.Columns(shard, r), func(b Range) []byte {
			return dst[o.offsetOf(shard, b.From)-r.From:][:b.Len()]
		})
	}
}

// compute copies or decodes a shard's columns block by block. into returns the destination of a block.
func (o *Object) compute(shard int, columns Range, into func(Range) []byte) {
	runs, ok := o.runs(shard, columns)
	if !ok {
		panic("erasure: too few shards to read from")
	}
	for _, r := range runs {
		factors := []byte{1}
		if r.shards[0] != shard {
			factors = o.solve(shard, r.shards)
		}
		for b := range r.blocks() {
			out, combine := into(b), multiply
			for i, p := range r.pieces {
				if p != nil {
					combine(factors[i], p.within(p.Data, b), out)
					combine = multiplyAdd
				}
			}
		}
	}
}
