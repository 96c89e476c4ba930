package view

import "zeph/pkg/status"

// HotPG is a PG that serves many more client operations than the average PG.
type HotPG struct {
	PG   string `json:"pg"`
	Ops  uint64 `json:"ops_per_second"`
	Heat int    `json:"heat"` // 1, 2 or 3: at least 2, 4 or 8 times the average
}

// minHotOps is the rate below which a PG is never hot, so that single operations on an idle cluster do not stand out.
const minHotOps = 10

// HotPGs returns the hot PGs in t, hottest first. total is the number of PGs in the cluster.
func HotPGs(t *status.Top, total int) []HotPG {
	var hot []HotPG
	for _, pg := range t.PGs {
		heat := 0
		for heat < 3 && pg.Ops*uint64(total) >= t.Total.Ops<<(heat+1) {
			heat++
		}
		if heat > 0 && pg.Ops >= minHotOps {
			hot = append(hot, HotPG{PG: pg.PG, Ops: pg.Ops, Heat: heat})
		}
	}
	return hot
}
