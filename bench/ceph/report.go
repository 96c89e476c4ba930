package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// report holds the results of a run.
type report struct {
	header
	readings []reading
	effects  []effect // the results of -changes, which has no readings
}

func (r *report) isEmpty() bool { return len(r.readings)+len(r.effects) == 0 }

// header describes a run. It is the first line of the JSON output.
type header struct {
	Command string  `json:"command"`
	Machine string  `json:"machine"`
	Seconds float64 `json:"seconds"`                // duration of each measurement
	Long    float64 `json:"long_seconds,omitempty"` // duration of a sustained row
	Ceph    string  `json:"ceph,omitempty"`         // Ceph's version
	Erasure bool    `json:"erasure,omitempty"`
	Changes bool    `json:"changes,omitempty"` // the other lines are effects
	Plugin  string  `json:"plugin,omitempty"`  // the erasure code plugin that Ceph used

	HardDisks bool    `json:"hard_disks,omitempty"`   // the OSDs had modeled hard disks
	CephDisk  string  `json:"ceph_disk,omitempty"`    // the settings that Ceph got: diskFlash, diskReported or diskModeled
	Overwrite float64 `json:"overwrite_ms,omitempty"` // result of measureOverwrite; 0 if -ceph-disk made the choice
}

func readReport(file string) (*report, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := &report{}
	lines := bufio.NewScanner(f)
	for n := 1; lines.Scan(); n++ {
		var into any
		switch {
		case n == 1:
			into = &r.header
		case r.Changes:
			r.effects = append(r.effects, effect{})
			into = &r.effects[len(r.effects)-1]
		default:
			r.readings = append(r.readings, reading{})
			into = &r.readings[len(r.readings)-1]
		}
		if err := json.Unmarshal(lines.Bytes(), into); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", file, n, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if r.isEmpty() {
		return nil, fmt.Errorf("%s: no measurements", file)
	}
	return r, nil
}

// show prints the tables.
func (r *report) show(w io.Writer, format string) error {
	about := fmt.Sprintf("%s s for each measurement by default, systems in turns. %s",
		strconv.FormatFloat(r.Seconds, 'f', -1, 64), r.Machine)
	if r.Changes {
		about = "Systems in turns. " + r.Machine
	}
	if r.Ceph != "" {
		about = fmt.Sprintf("Ceph %s%s. %s", r.Ceph, r.cephSettings(), about)
	}
	if r.Plugin != "" {
		about = fmt.Sprintf("Ceph uses %s. %s", r.Plugin, about)
	}
	if r.Erasure {
		about = fmt.Sprintf("Erasure pools, %d+%d. %s", dataShards, parityShards, about)
	}
	if r.HardDisks {
		about = "Modeled hard disks. " + about
	}
	if format == "markdown" {
		about = fmt.Sprintf("`%s`: %s", r.Command, about)
	}
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, about)
	for _, t := range r.tables() {
		fmt.Fprintln(out)
		if format == "markdown" {
			t.Markdown(out)
		} else {
			t.Text(out)
		}
	}
	return out.Flush()
}

func (r *report) tables() []figures.Table {
	if r.Changes {
		return r.changeTables()
	}
	var tables []figures.Table
	for _, encrypted := range r.sessions() {
		tables = append(tables, r.medians(encrypted))
		if len(r.systems()) > 1 {
			tables = append(tables, r.ratios(encrypted))
		}
	}
	if len(r.systems()) > 1 && len(r.sessions()) > 1 {
		tables = append(tables, r.summary())
	}
	if t := r.kept(); len(t.Rows) > 0 {
		tables = append(tables, t)
	}
	return append(tables, r.memory())
}

// distinct returns the distinct values of a field, in order of first appearance.
func distinct[R any, T comparable](readings []R, field func(R) T) []T {
	var all []T
	for _, got := range readings {
		if v := field(got); !slices.Contains(all, v) {
			all = append(all, v)
		}
	}
	return all
}

func (r *report) rows() []row { return distinct(r.readings, reading.row) }

func (r *report) systems() []string {
	return distinct(r.readings, func(got reading) string { return got.System })
}

func (r *report) sessions() []bool {
	return distinct(r.readings, func(got reading) bool { return got.Encrypted })
}

// of returns the readings for the given workload, system and kind of session.
func (r *report) of(w row, system string, encrypted bool) []reading {
	var all []reading
	for _, got := range r.readings {
		if got.row() == w && got.System == system && got.Encrypted == encrypted {
			all = append(all, got)
		}
	}
	return all
}

func (r *report) medians(encrypted bool) figures.Table {
	t := figures.Table{Title: "Medians, " + sessionName(encrypted), Words: 2,
		Head: []string{"", "", "ops/s", "p50 ms", "p99 ms", "p99.9 ms", "max ms", "OSDs' CPU µs/op", "client's CPU µs/op",
			"% of limit", "disk KiB read/op", "seconds", "checkpoints, all turns", "turns"}}
	for _, w := range r.rows() {
		for _, system := range r.systems() {
			all := r.of(w, system, encrypted)
			if len(all) == 0 {
				continue // the run was interrupted before this workload was measured on this system
			}
			line := []string{w.String(), system}
			for _, field := range []func(reading) float64{
				func(got reading) float64 { return got.Ops },
				func(got reading) float64 { return got.P50 },
				func(got reading) float64 { return got.P99 },
				func(got reading) float64 { return got.P999 },
				func(got reading) float64 { return got.Max },
				func(got reading) float64 { return got.OSDs },
				func(got reading) float64 { return got.Client },
				func(got reading) float64 { return 100 * got.Ops / cmp.Or(got.Limit, math.Inf(1)) },
				func(got reading) float64 { return got.FromDisk / 1024 },
				func(got reading) float64 { return got.Seconds },
			} {
				var values []float64
				for _, got := range all {
					values = append(values, field(got))
				}
				line = append(line, number(stats.Median(values)))
			}
			var checkpoints float64
			for _, got := range all {
				checkpoints += got.Checkpoints
			}
			t.Rows = append(t.Rows, append(line, number(checkpoints), strconv.Itoa(len(all))))
		}
	}
	return t
}

// number formats a measurement, or returns "-" if it does not apply. For example, a rebuild has no client, so its
// latencies and client CPU time are 0, and their ratios are NaN.
func number(v float64) string {
	if v == 0 || math.IsNaN(v) {
		return "-"
	}
	return figures.Number(v)
}

// base returns the name of the baseline system: Ceph if it was measured, and the first Zeph build otherwise.
func (r *report) base() string {
	systems := r.systems()
	if slices.Contains(systems, cephName) {
		return cephName
	}
	return systems[0]
}

// ratios compares each system with the baseline system. It computes the ratios separately for each round of
// measurements and reports their median, which reduces the effect of background load that lasts a whole round.
func (r *report) ratios(encrypted bool) figures.Table {
	base, targets := r.base(), maps.Clone(rateTargets)
	switch {
	case r.HardDisks:
		targets = nil
	case r.Erasure:
		targets = erasureTargets
	case encrypted:
		maps.Copy(targets, encryptedTargets)
	}
	t := figures.Table{Title: "Ratios to " + base + ", " + sessionName(encrypted), Words: 2,
		Head: []string{"", "", "ops/s", "p99", "p99.9", "OSDs' CPU", "client's CPU"}}
	if base == cephName {
		t.Head = append(t.Head, "target for ops/s", "targets")
	}
	for _, w := range r.rows() {
		for _, system := range r.systems() {
			if system == base {
				continue
			}
			c, ok := compare(r.of(w, system, encrypted), r.of(w, base, encrypted))
			if !ok {
				continue
			}
			line := []string{w.String(), system,
				c.ops.String(), c.p99.String(), c.p999.String(), c.osds.String(), c.client.String()}
			if base == cephName {
				target := "-"
				if want, ok := targets[w]; ok {
					target = "≥ " + figures.Number(want)
				}
				line = append(line, target, c.withTargets(w).verdict(targets[w]))
			}
			t.Rows = append(t.Rows, line)
		}
	}
	return t
}

// summary shows the throughput of plain and encrypted sessions side by side, and the latency and CPU time of encrypted
// ones.
func (r *report) summary() figures.Table {
	base := r.base()
	t := figures.Table{Title: "Summary: ratios to " + base, Words: 2,
		Head: []string{"", "", "ops/s, plain", "ops/s, encrypted", "p99", "p99.9", "OSDs' CPU"}}
	for _, w := range r.rows() {
		for _, system := range r.systems() {
			if system == base {
				continue
			}
			plain, _ := compare(r.of(w, system, false), r.of(w, base, false))
			c, _ := compare(r.of(w, system, true), r.of(w, base, true))
			t.Rows = append(t.Rows, []string{w.String(), system,
				plain.ops.String(), c.ops.String(), c.p99.String(), c.p999.String(), c.osds.String()})
		}
	}
	return t
}

// comparison holds the ratios of one system's metrics to the baseline system's.
type comparison struct{ ops, p99, p999, osds, client ratio }

// ratio holds one value for each turn.
type ratio []float64

// applies reports whether the row has this metric; see number.
func (r ratio) applies() bool { return len(r) > 0 && !slices.ContainsFunc(r, math.IsNaN) }

// String returns the median, followed by the range if there were several turns.
func (r ratio) String() string {
	if !r.applies() || slices.Max(r) == 0 {
		return "-"
	}
	return figures.Range(r)
}

// compare compares each of a system's readings with the baseline system's reading from the same round. It returns false
// if the two systems have no round in common.
func compare(system, base []reading) (comparison, bool) {
	var c comparison
	for _, a := range system {
		for _, b := range base {
			if a.Turn == b.Turn {
				c.ops = append(c.ops, a.Ops/b.Ops)
				c.p99 = append(c.p99, a.P99/b.P99)
				c.p999 = append(c.p999, a.P999/b.P999)
				c.osds = append(c.osds, a.OSDs/b.OSDs)
				c.client = append(c.client, a.Client/b.Client)
			}
		}
	}
	return c, len(c.ops) > 0
}

// withTargets omits the ratios for which a row has no target. A client in pure Python is not expected to match the
// latency or CPU time of one in C.
func (c comparison) withTargets(w row) comparison {
	if w.isPython() {
		c.p99, c.client = nil, nil
	}
	return c
}

// verdict returns "met", or lists the targets that were missed. rate is the required throughput as a multiple of the
// baseline's; 0 means that there is no throughput target.
func (c comparison) verdict(rate float64) string {
	var missed []string
	for _, target := range []struct {
		name string
		met  bool
	}{
		{"ops/s", stats.Median(c.ops) >= rate},
		{"p99", stats.Median(c.p99) < p99Target || !c.p99.applies()},
		{"OSDs' CPU", stats.Median(c.osds) < cpuTarget},
		{"client's CPU", stats.Median(c.client) < cpuTarget || !c.client.applies()},
	} {
		if !target.met {
			missed = append(missed, target.name)
		}
	}
	if len(missed) == 0 {
		return "met"
	}
	return "not met: " + strings.Join(missed, ", ")
}

// kept shows how much of their throughput saturating clients keep during a rebuild.
func (r *report) kept() figures.Table {
	t := figures.Table{Title: "Throughput that clients keep during a rebuild", Words: 3, Head: []string{"", "", "", "%"}}
	for _, encrypted := range r.sessions() {
		for _, w := range r.rows() {
			for _, system := range r.systems() {
				var values []float64
				for _, got := range r.of(w, system, encrypted) {
					values = append(values, got.Kept)
				}
				if w.op == "rebuild-busy" && len(values) > 0 {
					t.Rows = append(t.Rows, []string{w.String(), sessionName(encrypted), system, number(stats.Median(values))})
				}
			}
		}
	}
	return t
}

func (r *report) memory() figures.Table {
	t := figures.Table{Title: "Peak resident memory of the largest OSD", Words: 2, Head: []string{"", "", "MiB", "target"}}
	for _, encrypted := range r.sessions() {
		for _, system := range r.systems() {
			var peak float64
			for _, got := range r.readings {
				if got.System == system && got.Encrypted == encrypted {
					peak = max(peak, got.Peak)
				}
			}
			target := "≤ " + strconv.Itoa(memoryTarget)
			if system == cephName {
				target = "-"
			}
			t.Rows = append(t.Rows, []string{sessionName(encrypted), system, number(peak), target})
		}
	}
	return t
}
