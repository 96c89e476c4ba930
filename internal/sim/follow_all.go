package sim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// maxFollowedPGs limits FollowAll, because each of its snapshots lists every replica.
const maxFollowedPGs = 256

// FollowAll is like Follow, but records all PGs of a small cluster, in less detail: where their replicas are, and the
// messages that carry their objects.
func (l *Live) FollowAll() error {
	c := l.run.c
	c.w.follower = nil
	if l.report != nil {
		return errors.New("the run has ended: start it again to follow its PGs")
	}
	var pgs []osdmap.PGID
	for pool := range c.state().Map().Pools() {
		for seed := range pool.PGNum {
			pgs = append(pgs, osdmap.PGID{Pool: pool.ID, Seed: seed})
		}
	}
	if len(pgs) == 0 || len(pgs) > maxFollowedPGs {
		return fmt.Errorf("the cluster has %d PGs, but only 1 to %d can be followed together", len(pgs), maxFollowedPGs)
	}
	f := &follower{r: l.run, c: c, pg: pgs[0], allPGs: pgs, osds: slices.Clone(c.osds)}
	f.start()
	return nil
}

func (f *follower) followsAll() bool { return f.allPGs != nil }

// carriesObjects reports whether a request reads, writes or recovers objects.
func carriesObjects(body any) bool {
	switch b := body.(type) {
	case *wire.Read, *wire.Write, *wire.SubRead, *wire.SubWrite, *wire.PGPush:
		return true
	case *wire.PGBundle:
		return b.Step == wire.BundlePush
	}
	return false
}

// describeAll adds the OSDs and the placement of every PG to a snapshot.
func (f *follower) describeAll(s *pgview.Snapshot) {
	c, m := f.c, f.c.state().Map()
	s.Mons = []pgview.Participant{}
	s.Up = make(map[string][]string)
	for _, id := range f.allPGs {
		for _, osd := range c.mapping(id).Up {
			s.Up[id.String()] = append(s.Up[id.String()], osd.String())
		}
	}
	for _, n := range f.osds {
		id := osdmap.OSDID(slices.Index(c.osds, n))
		host := c.hostOf(int(id))
		p := pgview.Participant{Name: n.name, Process: string(processState(n)), Down: m.IsDown(id), Out: m.IsOut(id),
			Host: "h" + strconv.Itoa(host), Replicas: f.replicasOn(n)}
		if c.cfg.Racks > 0 {
			p.Rack = "r" + strconv.Itoa(c.cfg.RackOf(host))
		}
		s.OSDs = append(s.OSDs, p)
	}
}

// replicasOn lists the replicas on an OSD's disk that have any objects.
func (f *follower) replicasOn(n *Node) (all []pgview.Replica) {
	disk := n.disk.inspected()
	for _, id := range f.allPGs {
		state := storedReplicaOf(disk, id)
		if state.Stats.Objects == 0 {
			continue
		}
		replica := pgview.Replica{PG: id.String(), Objects: state.Stats.Objects}
		newest, _, _ := disk.LogBefore(state.Span.PG, store.Version{Epoch: state.Head.Epoch + 1}, 1)
		if len(newest) > 0 {
			replica.Request = pgview.RequestOf(parseEntry(newest[0]).Asker)
		}
		all = append(all, replica)
	}
	return all
}
