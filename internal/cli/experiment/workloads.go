package experiment

import (
	"bufio"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

// workloadCells returns the run's values for each of several workloads.
func (r *Result) workloadCells() []measure.Column {
	if r.Measured == nil {
		return nil
	}
	return r.Measured.WorkloadColumns()
}

// workloads returns the names of the workloads that any run has measured. They may differ between points.
func (s *Summary) workloads() (names []string) {
	for _, p := range s.Points {
		for _, r := range p.results {
			if r.Measured == nil {
				continue
			}
			for _, w := range r.Measured.Workloads {
				if !slices.Contains(names, w.Name) {
					names = append(names, w.Name)
				}
			}
		}
	}
	return names
}

// workloadHeads returns the names of the workloads' columns in results.csv.
func (s *Summary) workloadHeads() (heads []string) {
	var all measure.Result
	for _, name := range s.workloads() {
		all.Workloads = append(all.Workloads, measure.Workload{Name: name})
	}
	for _, c := range all.WorkloadColumns() {
		heads = append(heads, c.Name)
	}
	return heads
}

// workloadValues returns a run's value for each of the workloadHeads.
func (r *Result) workloadValues(heads []string) []string {
	values := make([]string, len(heads))
	for _, c := range r.workloadCells() {
		values[slices.Index(heads, c.Name)] = c.Value
	}
	return values
}

// workloadTopics returns the report's headings for the workloads.
func (s *Summary) workloadTopics() (topics []string) {
	for _, name := range s.workloads() {
		topics = append(topics, workloadTopic(name, aboutClientsInRecovery), workloadTopic(name, aboutClients))
	}
	return topics
}

func workloadTopic(name, topic string) string {
	return strings.Replace(topic, "Clients", "Workload "+name, 1)
}

// workloadColumns repeats the columns about clients for each workload.
func (s *Summary) workloadColumns() (all []column) {
	for _, name := range s.workloads() {
		for _, c := range columns {
			if c.topic == aboutClients || c.topic == aboutClientsInRecovery {
				c.topic, c.name, c.label, c.head = workloadTopic(name, c.topic), name+"."+c.name, name+": "+c.label, ""
				all = append(all, c)
			}
		}
	}
	return all
}

// workloadTableColumns are what the summary for terminals shows of each workload.
var workloadTableColumns = []struct{ name, head string }{
	{"ops_per_second", "RATE (ops/s)"}, {"read_p99_ms", "READ P99 (ms)"}, {"write_p99_ms", "WRITE P99 (ms)"},
	{"failed_ops", "FAILED"},
}

// writeWorkloads prints a row for each workload of each point, during recovery and during the whole run.
func (s *Summary) writeWorkloads(w *bufio.Writer) {
	var heads []string
	for key := range s.Vary {
		heads = append(heads, s.shortKey(key)+"<")
	}
	heads = append(heads, "WORKLOAD<", "DURING<")
	for _, c := range workloadTableColumns {
		heads = append(heads, c.head)
	}
	t, isEmpty := render.Columns(heads...), true
	for _, name := range s.workloads() {
		for _, period := range []struct{ prefix, label string }{{".recovery_", "recovery"}, {".", "whole run"}} {
			prefix := name + period.prefix
			for i, p := range s.Points {
				if p.Means[prefix+"ops_per_second"].N == 0 {
					continue
				}
				row := append(s.values(i), name, period.label)
				for _, c := range workloadTableColumns {
					row = append(row, p.Means[prefix+c.name].String())
				}
				t.Row(row...)
				isEmpty = false
			}
		}
	}
	if !isEmpty {
		fmt.Fprintln(w)
		t.Write(w)
	}
}

// workloadNotes returns the Notes about each of a scenario's workloads.
func workloadNotes(s *scenario.Scenario, m *measure.Result) (all []string) {
	if len(s.Workloads) == 0 {
		return loadNotes(s, m, &m.Load)
	}
	each := s.ByWorkload()
	for i, w := range m.Workloads[:min(len(each), len(m.Workloads))] {
		for _, note := range loadNotes(each[i], m, &w.Load) {
			all = append(all, "workload "+w.Name+": "+note)
		}
	}
	return all
}
