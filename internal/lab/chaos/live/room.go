package live

import (
	"context"
	"fmt"
	"slices"

	"zeph/internal/core/headroom"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// An OSD needs less than this much space for the workload.
const (
	bytesPerObject = 64 << 10
	bytesForLogs   = 16 << 20 // the PGs' logs, and the objects that clients append to
)

func (c *Cluster) workloadBytes() uint64 {
	w := &c.scenario.Workload
	return bytesForLogs + uint64(max(w.Objects, 2*w.Writers))*bytesPerObject
}

// checkRoom returns an error unless the cluster could take the workload and still recover from losing any one OSD.
func (s *snapshot) checkRoom(workload uint64) error {
	nearFull := uint64(s.m.Ratios().NearFull) // in millionths
	for _, osd := range s.use.OSDs {
		if s.m.IsIn(osd.ID) && nearFull > 0 && osd.UsedBytes > osd.SizeBytes/1000*nearFull/1000 {
			return fmt.Errorf("no room for recovery: %v is nearly full; remove data or add OSDs", osd.ID)
		}
	}
	if err := s.checkRoomIn(s.m, workload); err != nil {
		return fmt.Errorf("no room for recovery: %w; remove data or add OSDs", err)
	}
	for id := range s.m.OSDs() {
		if s.m.IsOut(id) {
			continue
		}
		if err := s.checkRoomWith(id, 0, workload); err != nil {
			return fmt.Errorf("no room for recovery: without %v, %w; remove data or add OSDs", id, err)
		}
	}
	return nil
}

// checkRoomFor returns an error unless the cluster has room for the data that a new weight would move now.
func (c *Cluster) checkRoomFor(ctx context.Context, id osdmap.OSDID, weight crush.Weight) error {
	s, err := c.snapshot(ctx)
	if err != nil {
		return err
	}
	if err := s.checkRoomWith(id, weight, 0); err != nil {
		return fmt.Errorf("no room to move the data of %v: %w", id, err)
	}
	return nil
}

func (s *snapshot) checkRoomWith(id osdmap.OSDID, weight crush.Weight, extra uint64) error {
	change := s.m.Next(s.m.Modified())
	change.OSDs[id] = osdmap.OSDChange{Weight: &weight}
	m, err := s.m.Apply(change)
	if err != nil {
		return err
	}
	return s.checkRoomIn(m, extra)
}

// checkRoomIn returns an error if an OSD would be too full for recovery after it has received extra bytes and the PGs
// that m newly maps to it.
func (s *snapshot) checkRoomIn(m *osdmap.Map, extra uint64) error {
	mapper, err := placement.New(m)
	if err != nil {
		return err
	}
	gains, scratch := map[osdmap.OSDID]uint64{}, new(placement.Scratch)
	for i := range s.pgs.PGs {
		pg := &s.pgs.PGs[i]
		id, err := osdmap.ParsePGID(pg.PG)
		if err != nil {
			return err
		}
		if !m.HasPG(id) {
			continue // the PGs were listed after the map was fetched
		}
		pool, _ := m.Pool(id.Pool)
		mapping := mapper.Map(scratch, &pool, id)
		for _, osd := range mapping.UpMembers() {
			if !slices.Contains(pg.Acting, osd) {
				gains[osd] += pg.DiskBytes()
			}
		}
	}
	limits := headroom.Of(m)
	for _, osd := range s.use.OSDs {
		used := osd.UsedBytes + gains[osd.ID] + extra
		if m.IsIn(osd.ID) && limits.StopsRecovery(used, osd.SizeBytes) {
			return fmt.Errorf("%v would need %s of its %s", osd.ID, units.SizeText(used), units.SizeText(osd.SizeBytes))
		}
	}
	return nil
}
