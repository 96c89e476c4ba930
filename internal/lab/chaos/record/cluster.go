package record

import (
	"fmt"
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

// Cluster describes the user's own cluster, which a run on the target "running" uses instead of the scenario's.
type Cluster struct {
	FSID  string `json:"fsid"`
	Where string `json:"where"` // such as "Compose project zeph"
	Mons  int    `json:"mons"`
	OSDs  int    `json:"osds"`
	Pools []Pool `json:"pools"` // the pools that stand in for the scenario's, in the same order

	Untouched []string `json:"untouched,omitempty"` // the OSDs that no fault or command was applied to
	Objects   *Objects `json:"objects,omitempty"`   // nil if the run ended before it had checked the user's objects
}

// Pool is a pool that a run has created in the user's cluster.
type Pool struct {
	ID   osdmap.PoolID `json:"id"`
	Name string        `json:"name"`
}

// Objects is the result of comparing the user's objects before and after the faults.
type Objects struct {
	Same     int      `json:"same"`
	Bytes    uint64   `json:"same_bytes"`
	Changed  int      `json:"changed"`          // written by other clients, and therefore not compared
	Wrong    int      `json:"wrong"`            // different, missing or unreadable
	Problems []string `json:"problems"`         // describes the first wrong objects
	Sample   string   `json:"sample,omitempty"` // why only a sample was compared; empty if all objects were

	// Missing counts the objects that are gone while other clients were active. The run cannot tell whether a client has
	// removed them or the cluster has lost them.
	Missing      int      `json:"missing,omitempty"`
	MissingNames []string `json:"missing_names,omitempty"` // names the first of them
}

// String identifies the cluster for the user.
func (c *Cluster) String() string {
	return fmt.Sprintf("%s (cluster %s, %s, %s)", c.Where, c.FSID, units.CountText(c.Mons, "monitor"),
		units.CountText(c.OSDs, "OSD"))
}

// Bind makes a scenario refer to the run's pools. In a scenario file, pg 1.0 is in the workload's first pool, but in
// the user's cluster, that id belongs to one of the user's pools.
func (c *Cluster) Bind(s *scenario.Scenario) {
	pools := s.AllPools()
	if len(c.Pools) != len(pools) {
		return // the run ended before it had created them
	}
	bindPG := func(name *string) {
		if id, err := osdmap.ParsePGID(*name); err == nil && id.Pool >= 1 && int(id.Pool) <= len(c.Pools) {
			id.Pool = c.Pools[id.Pool-1].ID
			*name = id.String()
		}
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		for _, selectors := range []scenario.Selectors{step.On, step.From} {
			for i := range selectors {
				if selectors[i].Kind != scenario.OneMon {
					bindPG(&selectors[i].Name)
				}
			}
		}
		for _, cond := range []*scenario.Condition{step.When, step.Until, step.That} {
			if cond != nil {
				bindPG(&cond.PG)
			}
		}
		if n := slices.IndexFunc(pools, func(p scenario.Pool) bool { return p.Name == step.Pool }); n >= 0 {
			step.Pool = c.Pools[n].Name
		}
	}
	for i := range s.Expect {
		bindPG(&s.Expect[i].While.PG)
	}
	for i := range pools {
		pools[i].Name = c.Pools[i].Name
	}
	s.Pools = pools
}
