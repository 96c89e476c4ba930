package osdmap

import "fmt"

// WithPGNum returns the map as it would be if the pool's pg_num and pgp_num were both pgNum. The result is only for
// what-if analysis: no Change leads to this map, and it has the same epoch as the real map. Do not store or send it,
// and do not apply Changes to it.
func (m *Map) WithPGNum(id PoolID, pgNum uint32) (*Map, error) {
	at, ok := findPool(m.pools, id)
	if !ok {
		return nil, fmt.Errorf("osdmap: pg_num of pool %d: %w", id, ErrUnknownPool)
	}
	next := *m
	next.pools = append([]Pool(nil), m.pools...)
	next.pools[at].PGNum, next.pools[at].PGPNum = pgNum, pgNum
	next.pools[at].PGNumTarget, next.pools[at].PGPNumTarget = 0, 0
	next.dropUnknownPGs()
	if err := next.Validate(); err != nil {
		return nil, fmt.Errorf("osdmap: pg_num of pool %d: %w", id, err)
	}
	return &next, nil
}
