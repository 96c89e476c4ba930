package main

import (
	"fmt"

	"zeph/internal/core"
	"zeph/internal/sim/hardware"
)

// workload is a scenario without its hardware, and the columns of results.csv that are compared.
type workload struct {
	name, scenario string
	speed, tail    string // throughput or recovery time, and the p99 latency of the more frequent kind of request
}

// The number of workloads of each kind.
const (
	throughputs = 16
	recoveries  = 4
)

const recoveryColumn = "recovery_seconds"

// pool is a pool's name in the table, and its keys in a scenario.
type pool struct{ name, keys string }

var (
	threeReplicas = pool{"3 replicas", "size: 3"}
	twoReplicas   = pool{"2 replicas", "size: 2, min_size: 1"}
	twoPlusOne    = pool{"2+1", "size: 3, k: 2, min_size: 2"}
	twoPlusTwo    = pool{"2+2", "size: 4, k: 2"}
)

func pick[T any](r *core.Rand, from ...T) T { return from[r.IntN(len(from))] }

// generate returns the workloads for a seed.
func generate(seed uint64) (all []workload) {
	r := core.RandFor(seed, "workloads")
	for range throughputs {
		all = append(all, throughput(r))
	}
	for range recoveries {
		all = append(all, recovery(r))
	}
	return all
}

// throughput returns a closed loop that runs for a second.
func throughput(r *core.Rand) workload {
	osds, p := pick(r, 4, 5, 6), pick(r, threeReplicas, threeReplicas, threeReplicas, twoReplicas, twoPlusTwo)
	size := pick[hardware.Size](r, 4<<10, 16<<10, 64<<10, 256<<10, 1<<20, 4<<20)
	reads, inFlight := pick(r, 0, 10, 30, 70, 90, 100), pick(r, 1, 4, 8, 16)
	return workload{
		name: fmt.Sprintf("%v, %d %% reads, %d in flight, %s on %d OSDs", size, reads, inFlight, p.name, osds),
		scenario: fmt.Sprintf(`cluster: {mons: 1, osds: %d, pg_num: 32, %s}
data: {objects: %d, size: %v}
workload: {writers: 1, readers: 0, think: 0s, lanes: %d, reads: %d %%}
seconds: 1
`, osds, p.keys, min(256, 128<<20/size), size, inFlight, reads),
		speed: "ops_per_second", tail: tailColumn(reads),
	}
}

// recovery returns the loss of one of four OSDs under an open loop. A lab's placement differs from run to run, so
// the pool has enough PGs for that OSD to hold about the same amount of data each time.
func recovery(r *core.Rand) workload {
	p, size := pick(r, threeReplicas, threeReplicas, twoPlusOne), pick[hardware.Size](r, 128<<10, 256<<10, 1<<20, 4<<20)
	request, reads := pick[hardware.Size](r, 4<<10, 16<<10, 64<<10), pick(r, 10, 30, 70, 90)
	arrivals, backfills := pick(r, 200, 400), pick(r, 1, 2, 4, 8)
	return workload{
		name: fmt.Sprintf("recover %v objects of %s, %d at a time, under %d/s of %v, %d %% reads", size, p.name, backfills, arrivals, request, reads),
		scenario: fmt.Sprintf(`cluster: {mons: 1, osds: 4, pg_num: 128, %s}
data: {objects: %d, size: %v}
workload: {writers: 1, readers: 0, arrivals: %d/s, size: %v, reads: %d %%}
settings: {osd_max_backfills: %d}
steps:
  - {at: 200ms, do: stop, osd: 3}
  - {after: 300ms, do: out, osd: 3}
  - {after: 300ms, do: wait}
  - {when: clean, within: 5m, do: wait}
  - {after: 200ms, do: wait}
`, p.keys, 512<<20/size, size, arrivals, request, reads, backfills),
		speed: recoveryColumn, tail: "recovery_" + tailColumn(reads),
	}
}

func tailColumn(readPercent int) string {
	if readPercent > 50 {
		return "read_p99_ms"
	}
	return "write_p99_ms"
}
