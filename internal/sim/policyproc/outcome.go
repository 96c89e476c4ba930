package policyproc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Actions is the name of the measurement that counts a policy's successful changes.
const Actions = "actions"

// Limits on what an Outcome keeps.
const (
	maxMeasurements = 32
	maxSamples      = 400  // of one measurement
	maxLines        = 1000 // of actions, and again of the log
	maxRejections   = 3
	maxText         = 300 // characters in a line
)

// Outcome is what a policy has done in a run.
type Outcome struct {
	Failure string   `json:"failure,omitempty"` // why the policy has aborted the run
	Output  []string `json:"output,omitempty"`  // its last lines, if it has

	// Digest is a hash of all effects except for the log. It is the same whenever a simulated seed is repeated.
	Digest string             `json:"digest"`
	Values map[string]float64 `json:"values"` // the summary of each measurement, and Actions
	// Notes names the first commands that were rejected, and whatever the other fields leave out.
	Notes []string `json:"notes,omitempty"`

	Samples map[string][]Sample `json:"samples,omitempty"` // by measurement; thinned evenly if there are too many
	Actions []Line              `json:"actions,omitempty"` // the changes, including those that failed
	Log     []Line              `json:"log,omitempty"`
}

// Sample is one value of a measurement.
type Sample struct {
	At    time.Duration `json:"at"`
	Value float64       `json:"value"`
}

// Line is an action, or a line of the log.
type Line struct {
	At   time.Duration `json:"at"`
	Text string        `json:"text"`
}

// measurement collects the values that a policy reports under one name.
type measurement struct {
	summary                string
	count                  int
	last, sum, least, most float64
	samples                []Sample
	stride                 int // samples has every value whose index is a multiple of this
}

// summaries has the ways to reduce a measurement to one value.
var summaries = map[string]func(*measurement) float64{
	"last": func(m *measurement) float64 { return m.last },
	"mean": func(m *measurement) float64 { return m.sum / float64(m.count) },
	"min":  func(m *measurement) float64 { return m.least },
	"max":  func(m *measurement) float64 { return m.most },
	"sum":  func(m *measurement) float64 { return m.sum },
}

// record collects an Outcome in bounded memory.
type record struct {
	Outcome
	measurements map[string]*measurement
	changes      int
	rejections   []string // the names of the commands in Notes
}

func (r *record) measure(at time.Duration, e *effect) error {
	m, summary := r.measurements[e.Name], cmp.Or(e.Summary, "last")
	switch {
	case m != nil && m.summary != summary:
		return fmt.Errorf("%s had the summary %s before", e.Name, m.summary)
	case m == nil && len(r.measurements) == maxMeasurements:
		return fmt.Errorf("a policy can have at most %d measurements", maxMeasurements)
	case m == nil:
		m = &measurement{summary: summary, least: e.Value, most: e.Value, stride: 1}
		r.measurements[e.Name] = m
	}
	if len(m.samples) == maxSamples {
		for i := range maxSamples / 2 {
			m.samples[i] = m.samples[2*i]
		}
		m.samples, m.stride = m.samples[:maxSamples/2], 2*m.stride
	}
	if m.count%m.stride == 0 {
		m.samples = append(m.samples, Sample{at, e.Value})
	}
	m.count++
	m.last, m.sum = e.Value, m.sum+e.Value
	m.least, m.most = min(m.least, e.Value), max(m.most, e.Value)
	return nil
}

// addLine adds a line to the actions or the log, and reports whether there was room.
func (r *record) addLine(to *[]Line, what string, l Line) bool {
	if len(*to) < maxLines {
		*to = append(*to, l)
		return true
	}
	if note := fmt.Sprintf("only the policy's first %d %s are kept", maxLines, what); !slices.Contains(r.Notes, note) {
		r.Notes = append(r.Notes, note)
	}
	return false
}

// noteRejection notes the first rejection of a command, because a program may ignore its replies.
func (r *record) noteRejection(name, why string) {
	if len(r.rejections) < maxRejections && !slices.Contains(r.rejections, name) {
		r.rejections = append(r.rejections, name)
		r.Notes = append(r.Notes, "a command of the policy was rejected: "+shorten(why))
	}
}

func (r *record) outcome() *Outcome {
	o := r.Outcome
	o.Values, o.Samples = map[string]float64{Actions: float64(r.changes)}, make(map[string][]Sample)
	for name, m := range r.measurements {
		o.Values[name], o.Samples[name] = summaries[m.summary](m), m.samples
	}
	return &o
}

// shorten makes a program's text fit on one line, without control characters.
func shorten(text string) string {
	short := fmt.Sprintf("%.*s", maxText, text)
	if len(short) < len(text) {
		short += "…"
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, short)
}
