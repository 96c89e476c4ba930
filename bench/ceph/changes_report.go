package main

import (
	"fmt"
	"slices"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// effect is one figure that was measured during a change.
type effect struct {
	Turn      int     `json:"turn"`
	System    string  `json:"system"`
	Encrypted bool    `json:"encrypted,omitempty"`
	Change    string  `json:"change"`
	Figure    string  `json:"figure"` // what Value is, with its unit
	Value     float64 `json:"value"`

	IsLowerBound bool     `json:"lower_bound,omitempty"` // the move had not finished
	Methods      []string `json:"methods,omitempty"`     // how the PGs were seen to move: backfill or logs
}

// changeTables returns a table for each kind of session, with a column for each system.
func (r *report) changeTables() (tables []figures.Table) {
	systems := distinct(r.effects, func(e effect) string { return e.System })
	rowOf := func(e effect) [2]string { return [2]string{e.Change, e.Figure} }
	for _, encrypted := range distinct(r.effects, func(e effect) bool { return e.Encrypted }) {
		t := figures.Table{Title: "Medians and ranges, " + sessionName(encrypted), Words: 2}
		t.Head = append([]string{"", ""}, systems...)
		for _, row := range distinct(r.effects, rowOf) {
			line := row[:]
			for _, system := range systems {
				line = append(line, summarize(slices.DeleteFunc(slices.Clone(r.effects), func(e effect) bool {
					return e.Encrypted != encrypted || rowOf(e) != row || e.System != system
				})))
			}
			t.Rows = append(t.Rows, line)
		}
		tables = append(tables, t)
	}
	return tables
}

// summarize describes the repeated measurements of one figure.
func summarize(effects []effect) string {
	if len(effects) == 0 {
		return "-"
	}
	var values []float64
	var methods []string
	for _, e := range effects {
		values, methods = append(values, e.Value), append(methods, e.Methods...)
	}
	text := number(stats.Median(values))
	if slices.ContainsFunc(effects, func(e effect) bool { return e.IsLowerBound }) {
		text = "≥ " + text
	} else if len(values) > 1 {
		text += fmt.Sprintf(" (%s–%s)", number(slices.Min(values)), number(slices.Max(values)))
	}
	if len(methods) > 0 {
		slices.Sort(methods)
		text += " by " + strings.Join(slices.Compact(methods), " and ")
	}
	return text
}
