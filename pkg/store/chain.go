package store

import "fmt"

// A Chain links transactions that build on each other; see Txn.Chain. Once Txn.Against has rejected one of them, it
// rejects all later ones, so the store holds a prefix of the chain. The zero value is ready to use. A chain must not
// be used with more than one store.
type Chain struct {
	broken bool // accessed only by the store, which validates transactions one at a time
}

var errBrokenChain = fmt.Errorf("an earlier transaction of the chain was rejected: %w", ErrConflict)
