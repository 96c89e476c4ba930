package pg

import "zeph/pkg/store"

// TxnPool holds finished transactions for reuse, because a transaction is the largest allocation of a small write. All
// PGs of an OSD share one pool. The zero value is an empty pool.
type TxnPool struct{ small, large txnList }

const (
	pooledOps      = 8   // capacity of a small transaction, which is enough for a typical write or push
	pooledTxns     = 256 // maximum number of small transactions in a pool
	pooledLargeOps = pooledOps * bundleObjects
	pooledLarge    = 8 // maximum number of large transactions in a pool
)

// get returns an empty transaction.
func (p *TxnPool) get() *store.Txn { return p.small.take(pooledOps) }

// getLarge returns an empty transaction with room for a bundle.
func (p *TxnPool) getLarge() *store.Txn { return p.large.take(pooledLargeOps) }

// put releases a transaction that is durable or was never submitted.
func (p *TxnPool) put(t *store.Txn) {
	switch cap(t.Ops) {
	case pooledOps:
		p.small.keep(t, pooledTxns)
	case pooledLargeOps:
		p.large.keep(t, pooledLarge)
	}
}

// txnList is a stack of empty transactions with the same capacity.
type txnList []*store.Txn

func (l *txnList) take(ops int) *store.Txn {
	last := len(*l) - 1
	if last < 0 {
		return &store.Txn{Ops: make([]store.Op, 0, ops)}
	}
	t := (*l)[last]
	*l = (*l)[:last]
	return t
}

func (l *txnList) keep(t *store.Txn, most int) {
	if len(*l) < most {
		clear(t.Ops)
		t.Ops = t.Ops[:0]
		*l = append(*l, t)
	}
}
