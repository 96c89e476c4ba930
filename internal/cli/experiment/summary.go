package experiment

import (
	"bufio"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/cli/report"
	"zeph/internal/sim/scenario"
)

// Summary describes the runs of a study that have finished.
type Summary struct {
	Study
	Dir      string    `json:"dir"`
	Runs     int       `json:"runs"` // in the whole study
	Finished int       `json:"finished"`
	Points   []Point   `json:"points"`
	Failures []Failure `json:"failures"`
	// Unfinished lists the runs that ended too early for some of their measurements. They also count as Finished.
	Unfinished []Failure `json:"unfinished"`
	// Notes names the inputs that do not affect the results as they would in a real cluster.
	Notes []string `json:"notes"`
	// ModelError says how far the simulator may be off, which the intervals do not cover. It is empty for a lab.
	ModelError []string `json:"model_error"`
	// Comparisons is empty unless the study has several policies, or varies a parameter of one.
	Comparisons []Comparison `json:"comparisons,omitempty"`
}

// Point summarizes the runs of one combination of values.
type Point struct {
	Values     map[string]string `json:"values"` // by varied key
	Scenario   string            `json:"scenario"`
	Runs       int               `json:"runs"`
	OK         int               `json:"ok"`
	Unfinished int               `json:"unfinished"`
	// Means holds the mean of each column, over the runs to which it applies, whether or not they failed. If a run has
	// only a lower bound, or failed before it measured anything, then the mean is a lower bound too.
	Means map[string]report.Estimate `json:"means"`
	// Bottleneck is the setting or kind of resource that limited most runs, and Utilization is its mean in these runs.
	Bottleneck  string  `json:"bottleneck,omitempty"`
	Utilization float64 `json:"bottleneck_utilization,omitempty"`

	results       []finished
	reads, writes distribution
}

type finished struct {
	run
	*Result
}

// Failure is a run that failed, or is unfinished.
type Failure struct {
	Point   string `json:"point"`
	Seed    uint64 `json:"seed"`
	Problem string `json:"problem"`
	Replay  string `json:"replay"`

	Output []string `json:"output,omitempty"` // the last lines of a policy that has failed
}

// summarize reads the results.
func (d *Dir) summarize() (*Summary, error) {
	s := &Summary{Study: d.Study, Dir: d.path, Points: make([]Point, d.points()), Failures: []Failure{}, Unfinished: []Failure{}}
	for _, r := range d.runs() {
		result, err := d.result(r)
		if err != nil {
			return nil, err
		}
		s.Runs++
		if result == nil {
			continue
		}
		s.Finished++
		p := &s.Points[r.point]
		p.results = append(p.results, finished{r, result})
		if m := result.Measured; m != nil { // a study may have too many runs to keep all their histograms
			p.reads.add(m.ReadHistogram, m.Load.Reads)
			p.writes.add(m.WriteHistogram, m.Load.Writes)
			m.ReadHistogram, m.WriteHistogram = nil, nil
		}
		f := Failure{s.label(r.point), r.seed, result.Problem, s.replay(r), result.policyOutput()}
		switch result.Verdict {
		case verdictOK:
			p.OK++
		case verdictUnfinished:
			p.Unfinished, s.Unfinished = p.Unfinished+1, append(s.Unfinished, f)
		default:
			s.Failures = append(s.Failures, f)
		}
	}
	for i := range s.Points {
		p := &s.Points[i]
		p.Values, p.Scenario, p.Runs = make(map[string]string), d.join(pointFile(i)), len(p.results)
		for j, value := range s.values(i) {
			p.Values[s.Vary[j].Key] = value
		}
		p.average()
	}
	s.Comparisons = s.compare()
	var err error
	if s.ModelError, err = s.modelError(); err != nil {
		return nil, err
	}
	s.Notes, err = s.notes()
	return s, err
}

func (p *Point) average() {
	values, busiest := make(map[string][]float64), make(map[string][]float64)
	bounded, unmeasured := make(map[string]bool), 0
	for _, r := range p.results {
		if r.Measured == nil {
			unmeasured++
		}
		for name, n := range r.numbers() {
			values[name], bounded[name] = append(values[name], n.value), bounded[name] || n.atLeast
		}
		if m := r.Measured; m != nil && m.Bottleneck() != nil {
			kind := kindOf(*m.Bottleneck())
			busiest[kind] = append(busiest[kind], float64(m.Bottleneck().Busy)/1000)
		}
	}
	p.Means = make(map[string]report.Estimate)
	for name, sample := range values {
		// Leaving out a run without measurements would favor the runs that went well, so it counts as at least 0.
		e := report.Mean(append(sample, make([]float64, unmeasured)...))
		if bounded[name] || unmeasured > 0 {
			e.AtLeast, e.Margin = true, 0
		}
		p.Means[name] = e
	}
	for _, kind := range slices.Sorted(maps.Keys(busiest)) {
		if len(busiest[kind]) > len(busiest[p.Bottleneck]) {
			p.Bottleneck, p.Utilization = kind, report.Mean(busiest[kind]).Mean
		}
	}
}

// replay returns the command that repeats a run.
func (s *Summary) replay(r run) string {
	file := render.Quoted(filepath.Join(s.Dir, pointFile(r.point)))
	if s.Target == scenario.Sim {
		return fmt.Sprintf("zeph sim run --scenario %s --seed %d", file, r.seed) +
			s.policyFlags(r.point, "--policy-param ", render.Quoted)
	}
	return fmt.Sprintf("zeph experiment %s --target %s --seeds %d --out again", file, s.Target, r.seed) +
		s.policyFlags(r.point, "--vary "+parameterPrefix, render.Quoted)
}

// quantity is a column that has values, with the unit in which it is shown.
type quantity struct {
	column
	scale float64 // the size of the unit
}

// quantities returns the columns in which some run has a value other than zero.
func (s *Summary) quantities() (all []quantity) {
	for _, c := range slices.Concat(columns, s.workloadColumns()) {
		var largest float64
		for _, p := range s.Points {
			largest = max(largest, p.Means[c.name].Mean)
		}
		if largest > 0 {
			all = append(all, c.scaledFor(largest))
		}
	}
	return append(all, s.policyQuantities()...)
}

// scaledFor picks a unit that suits values up to largest.
func (c column) scaledFor(largest float64) quantity {
	q := quantity{c, 1}
	if per, ok := strings.CutPrefix(c.unit, "bytes"); ok {
		for _, unit := range []string{"KiB", "MiB", "GiB", "TiB"} {
			if largest >= 1024*q.scale {
				q.unit, q.scale = unit+per, 1024*q.scale
			}
		}
	}
	return q
}

func (q quantity) title() string { return strings.TrimSuffix(q.label+" ("+q.unit+")", " ()") }

func (q quantity) at(p *Point) report.Estimate {
	e := p.Means[q.name]
	e.Mean, e.Margin = e.Mean/q.scale, e.Margin/q.scale
	return e
}

// shortKey returns the last name of a varied key, unless another key ends in the same name.
func (s *Study) shortKey(i int) string {
	last := func(v Vary) string { return v.Key[strings.LastIndexByte(v.Key, '.')+1:] }
	for j, other := range s.Vary {
		if (j != i && last(other) == last(s.Vary[i])) || strings.Contains(s.Vary[i].Key, "[") {
			return s.Vary[i].Key
		}
	}
	return last(s.Vary[i])
}

// table returns a row for each point. head gives the heading of a quantity.
func (s *Summary) table(quantities []quantity, head func(quantity) string) *report.Table {
	t := &report.Table{Rows: make([][]string, len(s.Points))}
	add := func(head string, cell func(int, *Point) string) {
		t.Heads = append(t.Heads, head)
		for i := range s.Points {
			t.Rows[i] = append(t.Rows[i], cell(i, &s.Points[i]))
		}
	}
	for key := range s.Vary {
		add(s.shortKey(key)+"<", func(i int, _ *Point) string { return s.values(i)[key] })
	}
	add("ok", func(_ int, p *Point) string { return fmt.Sprintf("%d/%d", p.OK, p.Runs) })
	if len(s.Unfinished) > 0 {
		add("unfinished", func(_ int, p *Point) string { return fmt.Sprint(p.Unfinished) })
	}
	for _, q := range quantities {
		add(head(q), func(_ int, p *Point) string {
			if e := q.at(p); e.N > 0 && e.N < p.Runs {
				return fmt.Sprintf("%v (n=%d)", e, e.N)
			}
			return q.at(p).String()
		})
	}
	if slices.ContainsFunc(s.Points, func(p Point) bool { return p.Bottleneck != "" }) {
		add("bottleneck<", func(_ int, p *Point) string {
			if p.Bottleneck == "" {
				return "-"
			}
			return p.Bottleneck + " " + percent(p.Utilization)
		})
	}
	return t
}

func percent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }

// extent says how much of the study has run.
func (s *Summary) extent() string {
	text := fmt.Sprintf("%s with %s each", render.Plural(len(s.Points), "point"), render.Plural(s.seeds(), "seed"))
	if s.Finished < s.Runs {
		text += fmt.Sprintf("; %d of %d runs have been executed", s.Finished, s.Runs)
	}
	return text
}

const boundsLegend = "≥ marks a lower bound: a run ended too early or failed, or some of its requests did"

// advice says what to do about the unfinished runs.
func (s *Summary) advice() string {
	isCut := func(r finished) bool {
		return r.Verdict == verdictUnfinished && r.Measured != nil && r.Measured.IsRecoveryCut()
	}
	if slices.ContainsFunc(s.Points, func(p Point) bool { return slices.ContainsFunc(p.results, isCut) }) {
		return "to wait for recovery, leave out seconds and end with the step {when: clean, within: 1h, do: wait}"
	}
	return "if a longer run does not help, the cluster is stalled or overloaded, and latency has no limit"
}

// hasBounds reports whether some value in the report is only a lower bound.
func (s *Summary) hasBounds() bool {
	shown := slices.Concat(columns, s.workloadColumns())
	return slices.ContainsFunc(s.Points, func(p Point) bool {
		return slices.ContainsFunc(shown, func(c column) bool { return p.Means[c.name].AtLeast })
	})
}

// WriteText prints the most important columns.
func (s *Summary) WriteText(w *bufio.Writer) {
	w.WriteString(s.spaceWarning())
	s.writeTables(w)
	s.writeWorkloads(w)
	fmt.Fprintf(w, "\n%s", s.extent())
	if s.seeds() > 1 {
		fmt.Fprint(w, "; means with 95 % confidence intervals")
	}
	fmt.Fprintln(w)
	s.writeComparisons(w)
	if s.hasBounds() {
		fmt.Fprintln(w, boundsLegend)
	}
	if len(s.Unfinished) > 0 {
		f := s.Unfinished[0]
		fmt.Fprintf(w, "unfinished  %s, such as %s, seed %d: %s\n              %s\n",
			render.Plural(len(s.Unfinished), "run"), f.Point, f.Seed, f.Problem, s.advice())
	}
	for _, note := range s.Notes {
		fmt.Fprintf(w, "note     %s\n", note)
	}
	const most = 5
	for i, f := range s.Failures[:min(most, len(s.Failures))] {
		fmt.Fprintf(w, "failed   %s, seed %d: %s\n           %s\n", f.Point, f.Seed, f.Problem, f.Replay)
		s.writePolicyOutput(w, i)
	}
	if len(s.Failures) > most {
		fmt.Fprintf(w, "failed   %s\n", render.Plural(len(s.Failures)-most, "more run"))
	}
	for _, line := range briefly(s.ModelError) {
		fmt.Fprintf(w, "model    %s\n", line)
	}
	fmt.Fprintf(w, "results  %s\nreport   %s\n", filepath.Join(s.Dir, resultsFile), filepath.Join(s.Dir, reportFile))
}
