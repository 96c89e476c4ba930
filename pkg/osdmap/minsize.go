package osdmap

// DefaultMinSize returns the min_size that the pool gets unless the operator chooses one.
//
// A replicated pool needs half of its replicas, rounded up, but never just one of several, because a write would then
// be lost with a single disk. An erasure pool needs k+1 shards for the same reason. With only one parity shard it gets
// k, because it would otherwise stop serving whenever an OSD is down.
func (p *Pool) DefaultMinSize() uint32 {
	if p.K > 0 {
		return min(p.K+1, p.Size-1)
	}
	return max(p.Size-p.Size/2, min(2, p.Size))
}

// SetSize changes a replicated pool's size. A default min_size follows the size. One that the operator has chosen stays
// if it is between the new default and the new size.
func (p *Pool) SetSize(size uint32) {
	if size == p.Size {
		return
	}
	wasDefault := p.MinSize == p.DefaultMinSize()
	p.Size = size
	if wasDefault || p.MinSize < p.DefaultMinSize() || p.MinSize > size {
		p.MinSize = p.DefaultMinSize()
	}
}
