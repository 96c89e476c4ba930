package workload

import (
	"fmt"
	"strings"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// staticObjects is the number of objects that are written once, before any fault. Because they are never rewritten,
// corruption in them cannot be masked by a later write.
const staticObjects = 8

// objectCounts returns how many registers and logs the clients work on. A register is an object that is overwritten as
// a whole, and a log is an object that is appended to. There are at least two registers per writer.
func objectCounts(s *scenario.Scenario) (registers, logs int) {
	n := max(s.Workload.Objects, 2*s.Workload.Writers)
	return n, max(1, n/4)
}

// ObjectNames returns the names of all objects that a scenario's clients use.
func ObjectNames(s *scenario.Scenario) []string {
	var all []string
	registers, logs := objectCounts(s)
	for i := range registers {
		all = append(all, fmt.Sprint("reg.", i))
	}
	for i := range logs {
		all = append(all, fmt.Sprint("log.", i))
	}
	for i := range staticObjects {
		all = append(all, fmt.Sprint("still.", i))
	}
	return all
}

// PoolOf returns the name of an object's pool. It spreads objects over all pools.
func (w *Workload) PoolOf(object string) string {
	return w.pools[Hash(object)%uint64(len(w.pools))]
}

// objectsLedBy returns the objects whose primary is the given OSD. A reader that shares the OSD's network namespace
// reads only these objects: during a partition, a request to any other OSD would block, and the reader would miss its
// chance to observe a stale value. Each object gets its own lane (goroutine), because a read also blocks if its object
// was being written when the partition started.
func (w *Workload) objectsLedBy(m *osdmap.Map, osd string) []string {
	var all []string
	for _, object := range ObjectNames(w.scenario) {
		pool, ok := m.PoolNamed(w.PoolOf(object))
		if !ok || strings.HasPrefix(object, "still.") {
			continue // skip static objects, which never change and so cannot reveal a stale read
		}
		if acting := targets.Acting(m, placement.Object{Name: object}.PG(&pool)); len(acting) > 0 && acting[0].String() == osd {
			all = append(all, object)
		}
	}
	return all
}

// StaticValues returns the value of each static object, by the object's name.
func StaticValues() map[string]string {
	values := map[string]string{}
	for i := range staticObjects {
		values[fmt.Sprint("still.", i)] = fmt.Sprint("s.", i, ";")
	}
	return values
}

// Hash returns a 16-bit hash of a name, for seeds and for choices that must be the same in every run.
func Hash(text string) uint64 {
	h := uint64(2166136261)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 16777619
	}
	return h & 0xffff
}
