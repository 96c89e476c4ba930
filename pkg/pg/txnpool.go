package pg

import "zeph/pkg/store"

// TxnPool holds finished transactions for reuse, because a transaction is the largest allocation of a small write. All
// PGs of an OSD share one pool. The zero value is an empty pool.
type TxnPool struct{ free []*store.Txn }

const (
	pooledOps  = 8   // capacity of a pooled transaction, which is enough for a typical write or push
	pooledTxns = 256 // maximum number of transactions in a pool
)

// get returns an empty transaction.
func (p *TxnPool) get() *store.Txn {
	last := len(p.free) - 1
	if last < 0 {
		return &store.Txn{Ops: make([]store.Op, 0, pooledOps)}
	}
	t := p.free[last]
	p.free = p.free[:last]
	return t
}

// put releases a transaction that is durable or was never submitted.
func (p *TxnPool) put(t *store.Txn) {
	if cap(t.Ops) == pooledOps && len(p.free) < pooledTxns {
		clear(t.Ops)
		t.Ops = t.Ops[:0]
		p.free = append(p.free, t)
	}
}
