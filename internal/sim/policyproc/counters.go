package policyproc

import (
	"encoding/json"

	"zeph/pkg/status"
)

// pgCounters keeps the PGs' I/O counters from falling, so that a policy can subtract two samples. The monitors carry
// them over to a new primary, but a new leader starts again from 0. It is keyed by PG.
type pgCounters map[string]*[4]counter

// counter continues a count across its restarts.
type counter struct{ last, earlier uint64 }

func (c *counter) continued(now uint64) uint64 {
	if now < c.last {
		c.earlier += c.last
	}
	c.last = now
	return c.earlier + now
}

// pgList is the reply to "pg ls" as a policy gets it.
type pgList struct {
	status.PGList
	PGs []pgView `json:"pgs"`
}

// pgView is a PG with the counts that the monitors leave out while they are 0.
type pgView struct {
	status.PG
	ReadOps    uint64 `json:"read_ops"`
	ReadBytes  uint64 `json:"read_bytes"`
	WriteOps   uint64 `json:"write_ops"`
	WriteBytes uint64 `json:"write_bytes"`
	Clones     uint64 `json:"clones"`
	InDoubt    uint64 `json:"in_doubt_objects"`
}

// continued returns the reply to "pg ls" with counters that include those of earlier leaders.
func (all pgCounters) continued(reply []byte) any {
	var list pgList
	if json.Unmarshal(reply, &list) != nil {
		return json.RawMessage(reply)
	}
	for i := range list.PGs {
		pg := &list.PGs[i]
		id := pg.PG.PG
		if all[id] == nil {
			all[id] = new([4]counter)
		}
		for j, n := range []*uint64{&pg.ReadOps, &pg.ReadBytes, &pg.WriteOps, &pg.WriteBytes} {
			*n = all[id][j].continued(*n)
		}
	}
	return &list
}
