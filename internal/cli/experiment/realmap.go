package experiment

import (
	"fmt"
	"slices"
	"strconv"

	"zeph/internal/cli/simmap"
	"zeph/internal/cli/space"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

// WithMap returns the text of a scenario with the values of m in its key map, and with a last step for the change
// unless that is empty. If the text is not a mapping, it is returned as it is, for the parser to reject.
func WithMap(text []byte, m *scenario.Map, change string) ([]byte, error) {
	doc, err := parseNode(text)
	if err != nil || doc == nil || doc.kind != mapping {
		return text, nil
	}
	set := func(key string, value *node) {
		if err == nil {
			doc, err = doc.with("", pathOf(key), value)
		}
	}
	for _, k := range []struct{ key, file string }{
		{"map.osdmap", m.OSDMap}, {"map.crush", m.Crush}, {"map.pg_dump", m.PGDump},
	} {
		if k.file != "" {
			set(k.key, &node{text: k.file})
		}
	}
	for _, k := range []struct {
		key    string
		values []string
	}{{"map.bytes", m.Bytes}, {"map.data_shards", m.DataShards}, {"map.pools", m.Pools}} {
		items := &node{kind: list}
		for _, value := range k.values {
			items.values = append(items.values, &node{text: value})
		}
		if items.values != nil {
			set(k.key, items)
		}
	}
	if m.MarkUpIn {
		set("map.mark_up_in", &node{text: "true"})
	}
	if m.ObjectSize != 0 {
		set("map.object_size", &node{text: strconv.Itoa(m.ObjectSize)})
	}
	if m.Scale != 0 {
		set("map.scale", &node{text: strconv.Itoa(m.Scale)})
	}
	if steps := doc.get(pathOf("steps")); change != "" && (steps == nil || steps.kind == list) {
		step := &node{kind: mapping, keys: []string{"after", "do", "to"}}
		step.values = []*node{{text: "10s"}, {text: "change"}, {text: change}}
		var earlier []*node
		if steps != nil {
			earlier = steps.values
		}
		set("steps", &node{kind: list, values: append(slices.Clone(earlier), step)})
	}
	if err != nil {
		return nil, err
	}
	return doc.file(), nil
}

// fullSizeColumn is the time that a run on a map predicts for all of the data.
const fullSizeColumn = "full_size_hours"

// mapCells returns the columns that results.csv has only in a study with a map.
func (r *Result) mapCells() []measure.Column {
	cells := []measure.Column{{Name: "scale"}, {Name: "remapped_pgs"}, {Name: fullSizeColumn},
		{Name: "check_full_size_hours"}, {Name: "undersized_pgs"}, {Name: "inactive_pgs"}}
	if !r.hasMap() {
		return cells
	}
	hours := func(seconds *int64) string {
		if seconds == nil {
			return ""
		}
		return fmt.Sprintf("%.4f", float64(*seconds)/3600)
	}
	m := r.Measured.Map
	cells[0].Value, cells[1].Value, cells[2].Value = strconv.Itoa(m.Scale), strconv.Itoa(m.Moved.PGs),
		hours(m.FullSeconds)
	cells[4].Value = strconv.Itoa(m.CountAtEnd(measure.Undersized))
	cells[5].Value = strconv.Itoa(m.CountAtEnd(measure.Inactive, measure.Unreadable))
	if m.Check != nil {
		cells[3].Value = hours(m.Check.FullSeconds)
	}
	return cells
}

func (r *Result) hasMap() bool { return r.Measured != nil && r.Measured.Map != nil }

// withMapColumns appends the mapCells to the rows of results.csv, if some run had a map.
func (s *Summary) withMapColumns(rows [][]string) [][]string {
	if !slices.ContainsFunc(s.finishedRuns(), finished.hasMap) {
		return rows
	}
	return s.withColumns(rows, (*Result).mapCells)
}

// mapNotes explains the points that have a map.
func (s *Summary) mapNotes() []string {
	all := []string{}
	for i, p := range s.Points {
		for _, line := range simmap.Explain(p.mapRuns()...) {
			text := line.Label + ": " + line.Text
			if len(s.Points) > 1 {
				text = fmt.Sprintf("with %s: %s", s.label(i), text)
			}
			all = append(all, text)
		}
	}
	return all
}

// mapRuns returns the measurements of the runs that had a map.
func (p *Point) mapRuns() []*measure.Result {
	var runs []*measure.Result
	for _, r := range p.results {
		if r.hasMap() {
			runs = append(runs, r.Measured)
		}
	}
	return runs
}

// spaceWarning returns the warning of the first point whose data does not fit, or "". The notes cover all points.
func (s *Summary) spaceWarning() string {
	for i, p := range s.Points {
		switch text := space.Warning(simmap.Space(p.mapRuns()...)); {
		case text == "":
		case len(s.Points) > 1:
			return fmt.Sprintf("With %s:\n%s\n", s.label(i), text)
		default:
			return text + "\n"
		}
	}
	return ""
}
