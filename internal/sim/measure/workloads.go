package measure

import "time"

// Workload describes the operations of one of several workloads.
type Workload struct {
	Name         string `json:"name"`
	Load         Load   `json:"load"`
	RecoveryLoad *Load  `json:"recovery_load,omitempty"`
}

// workloadCounts holds the raw data of a Workload.
type workloadCounts struct {
	name          string
	whole, during loadCounts
}

// NameWorkloads makes the recorder keep separate results for several workloads.
func (r *Recorder) NameWorkloads(names []string) {
	for _, name := range names {
		r.workloads = append(r.workloads, workloadCounts{name: name})
	}
}

// WorkloadOp is like Op, but also counts the operation for the workload with the given index, if that has been named.
func (r *Recorder) WorkloadOp(workload int, write bool, due, ended time.Duration, o Outcome) {
	r.Op(write, due, ended, o)
	if workload < 0 || workload >= len(r.workloads) || ended < r.Warmup {
		return
	}
	w, took := &r.workloads[workload], max(0, ended-due)
	w.whole.add(write, took, o)
	if r.overlapsRecovery(due) {
		w.during.add(write, took, o)
	}
}

// workloadResults returns the result of each workload, for the same periods as the total.
func (r *Recorder) workloadResults(total *Result) (all []Workload) {
	for i := range r.workloads {
		counts := &r.workloads[i]
		w := Workload{Name: counts.name, Load: counts.whole.load(total.Load.Duration)}
		if total.RecoveryLoad != nil {
			w.RecoveryLoad = new(counts.during.load(total.RecoveryLoad.Duration))
		}
		all = append(all, w)
	}
	return all
}

// WorkloadColumns returns the clients' Columns again for each workload, with names such as web.read_p99_ms.
func (r *Result) WorkloadColumns() (all []Column) {
	for _, w := range r.Workloads {
		first, later := w.Load.columns(w.Name + ".")
		all = append(append(all, first...), later...)
		first, later = w.RecoveryLoad.columns(w.Name + ".recovery_")
		all = append(append(all, first...), later...)
	}
	return all
}
