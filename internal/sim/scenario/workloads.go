package scenario

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxWorkloads limits the columns and figures of a study.
const maxWorkloads = 16

// columnPrefix matches the names of workloads, which must be safe in the names of columns, files, clients and objects.
var columnPrefix = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// ByWorkload returns a filled scenario for each of Workloads, in which that one is the Workload and Data describes the
// objects that it uses. Without Workloads, it returns only s itself, which must be filled.
//
// Fill leaves the items of Workloads as they were written, so their defaults appear only here.
func (s *Scenario) ByWorkload() []*Scenario {
	if len(s.Workloads) == 0 {
		return []*Scenario{s}
	}
	var all []*Scenario
	for i, w := range s.Workloads {
		one := *s
		w.Name, w.Warmup = cmp.Or(w.Name, w.Pool), s.Workload.Warmup
		one.Workloads, one.Workload, one.Data, one.Zeros = nil, w, s.dataOf(&w), slices.Clone(s.Zeros)
		for _, key := range s.zerosUnder(workloadPath(i) + ".") {
			one.Zeros = append(one.Zeros, "workload."+key)
		}
		one.fillExperiment()
		one.fillWorkload()
		all = append(all, &one)
	}
	return all
}

// HasTrace reports whether some workload replays a trace.
func (s *Scenario) HasTrace() bool {
	return s.Workload.Trace != "" || slices.ContainsFunc(s.Workloads, func(w Workload) bool { return w.Trace != "" })
}

func workloadPath(i int) string { return fmt.Sprintf("workloads[%d]", i) }

// poolIndex returns the position of a pool in AllPools, or -1.
func (s *Scenario) poolIndex(name string) int {
	return slices.IndexFunc(s.AllPools(), func(p Pool) bool { return p.Name == name })
}

// dataOf returns the existing objects that one of Workloads uses: its own, or else its pool's part of the scenario's.
func (s *Scenario) dataOf(w *Workload) *Data {
	if w.Data != nil || w.Trace != "" || s.Data == nil {
		return w.Data
	}
	part := *s.Data
	part.ObjectsPerOSD = 0
	switch at, pools := s.poolIndex(w.Pool), len(s.AllPools()); {
	case at < 0:
	case s.Map != nil && s.Map.Cluster != nil:
		part.Objects = s.Map.Cluster.CountIn(at, s.Map.Scale)
	default:
		part.Objects = (part.Objects + pools - 1 - at) / pools
	}
	return &part
}

// checkWorkloads checks the key workload, or the list that replaces it.
func (s *Scenario) checkWorkloads(c *checker) {
	if len(s.Workloads) == 0 {
		w := &s.Workload
		c.want(w.Name == "" && w.Pool == "" && w.Data == nil, "workload",
			"name, pool and data belong to an item of the list workloads, such as workloads: [{name: web, pool: sim}]")
		s.checkClients(c)
		return
	}
	hasOnlyWarmup := s.Workload == Workload{Warmup: s.Workload.Warmup} && s.zerosUnder("workload.") == nil
	c.want(hasOnlyWarmup, "workload", "workload: with workloads, it takes only warmup; move other keys into the list")
	if len(s.Workloads) > maxWorkloads {
		c.want(false, "workloads", "%d workloads: expected at most %d", len(s.Workloads), maxWorkloads)
		return
	}
	var names []string
	for i, one := range s.ByWorkload() {
		path, name := workloadPath(i), one.Workload.Name
		c.want(columnPrefix.MatchString(name), path+".name",
			"%s: name %q: expected 1 to 32 lowercase letters, digits, dashes and underscores", path, name)
		c.want(name == "" || !slices.Contains(names, name), path+".name", "%s: another workload is named %s", path, name)
		names = append(names, name)
		for _, p := range s.workloadProblems(&s.Workloads[i], one) {
			c.want(false, path+p.path, "%s: %s", path, p.text)
		}
	}
}

// workloadProblems checks one of Workloads, given as written and as ByWorkload returns it. The paths are relative to
// the workload.
func (s *Scenario) workloadProblems(w *Workload, one *Scenario) []problem {
	c := new(checker)
	if w.Pool != "" && s.poolIndex(w.Pool) < 0 && !s.hasUnreadMap() {
		var pools []string
		for _, p := range s.AllPools() {
			pools = append(pools, p.Name)
		}
		c.want(false, ".pool", "%v", unknownWord("pool", w.Pool, pools))
	}
	c.want(w.Warmup == 0, ".warmup", "warmup applies to the whole run: write workload: {warmup: %v}", w.Warmup)
	c.want(w.Data == nil || w.Trace == "", ".data", "data: it does not apply to a trace, which names its objects")
	isLeftEmpty := w.Data == nil && one.Data != nil && one.Data.Objects == 0
	c.want(!isLeftEmpty || s.Map == nil, ".pool", "the pool has no object at this scale: see map.bytes and map.scale")
	c.want(!isLeftEmpty || s.Map != nil, ".pool",
		"data has no object for this workload: raise data.objects, or give it data of its own")

	alone := new(checker)
	one.checkClients(alone)
	one.checkExperiment(alone)
	for _, p := range alone.problems {
		if key, ok := strings.CutPrefix(p.path, "workload"); ok && key != ".warmup" {
			c.want(false, key, "%s", p.text)
		} else if strings.HasPrefix(p.path, "data") && w.Data != nil {
			c.want(false, "."+p.path, "%s", p.text)
		}
	}
	return c.problems
}

// checkClients checks the keys of the Workload that every kind of run has.
func (s *Scenario) checkClients(c *checker) {
	w := &s.Workload
	c.want(w.Writers+w.Readers > 0 || s.IsIdle(), "workload", "no writers and no readers: expected at least one client")
	c.want(w.Tenants == 0 || !s.IsIdle(), "workload.tenants",
		"tenants: requires a writer or a reader, and a rate above zero")
	c.want(w.Objects > 0 && w.Lanes > 0, "workload",
		"objects %d, lanes %d: expected at least one of each", w.Objects, w.Lanes)
	c.want(w.Listers >= 0 && w.Listers <= 100, "workload.listers", "listers %d: expected 0 to 100", w.Listers)
	c.want(w.Watchers >= 0 && w.Watchers <= 100, "workload.watchers", "watchers %d: expected 0 to 100", w.Watchers)
	c.want(w.Swap+w.Remove <= 100_00, "workload.cas",
		"cas %v and remove %v: together more than 100 %%", w.Swap, w.Remove)
}

// checkWrittenWorkload rejects the keys that the workload at a path would ignore.
func (d *decoder) checkWrittenWorkload(path string, w *Workload) {
	if w.Arrivals != 0 || w.Trace != "" {
		const why = "it does not apply to arrivals or a trace, whose requests do not wait for each other"
		d.reject(path+".think", why)
		d.reject(path+".lanes", why)
	}
	if w.Trace != "" {
		d.reject(path+".objects", "it does not apply to a trace, which names its objects")
	}
	// Earlier releases let a think above zero override the rate.
	overridesRate := w.Think > 0 && !d.isStored
	if w.Rate > 0 && (overridesRate || slices.Contains(d.zeros, path+".think")) {
		d.problem(d.positionOf(path+".think"), "think and rate: expected only one of them")
	}
}
