package sim

import (
	"slices"

	"zeph/internal/core/erasure"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// noteRead examines a read whose reply has just reached the client and is the newest message in the ring. If the reply
// contains bytes from a data shard that the primary never received, the primary must have decoded them, so noteRead
// records the read as the PG's latest degraded read.
func (v *viewer) noteRead(ring *messageRing, id osdmap.PGID, primary *Node, results []wire.Result) {
	pool, _ := v.c.state().Map().Pool(id.Pool)
	osd := slices.Index(v.c.osds, primary) // -1 for an OSD's duplicate daemon (twin)
	if pool.K == 0 || osd < 0 {
		return
	}
	all, info := ring.inOrder(), v.c.pgHistory(osd, id)
	reply := all[len(all)-1]
	start := slices.IndexFunc(all, func(m keptMessage) bool {
		return !m.Reply && m.From == reply.To && m.Request == reply.Request
	})
	if start < 0 || info == nil || all[start].step < 0 || all[start].step >= len(results) {
		return
	}
	read := &view.DegradedRead{Sources: []int{int(info.Shard)}, Messages: []view.Message{all[start].Message}}
	for _, m := range all[start:] {
		if m.Type != wire.TypeSubRead.String() || m.Object != reply.Object || m.AtUS > reply.SentUS ||
			m.SentUS < all[start].AtUS {
			continue
		}
		read.Messages = append(read.Messages, m.Message)
		if m.Shard != 0 && !slices.Contains(read.Sources, m.Shard) {
			read.Sources = append(read.Sources, m.Shard)
		}
	}
	read.Messages = append(read.Messages, reply.Message)
	slices.Sort(read.Sources)

	code := erasure.Code{K: int(pool.K), M: int(pool.Size - pool.K)}
	returned := erasure.Range{From: all[start].offset, To: all[start].offset + results[all[start].step].Length}
	for shard := 1; shard <= code.K; shard++ {
		if code.Columns(shard, returned).Len() > 0 && !slices.Contains(read.Sources, shard) {
			read.Decoded = append(read.Decoded, shard)
		}
	}
	if len(read.Decoded) > 0 {
		ring.degradedRead = read
	}
}

// degradedRead returns a PG's latest degraded read, or nil.
func (g messageLog) degradedRead(pg string) *view.DegradedRead {
	if ring := g.ringOf(pg); ring != nil {
		return ring.degradedRead
	}
	return nil
}
