package sim

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"zeph/internal/view/sequence"
)

// Around replays a run and returns the last n trace lines that precede a violation and are relevant to it: messages and
// events of the affected PG, operations on the affected object, faults, and daemon log lines.
func Around(o Options, v *Violation, n int) []string {
	a := newAround(v, n)
	o.Trace = a
	Try(o)
	return a.lines
}

// Explain is like Around, and also returns a short diagram of the affected object or PG that ends with the violation.
func Explain(o Options, v *Violation, n int) ([]string, *Diagram) {
	a := newAround(v, n)
	d := &Diagram{To: v.At, PG: v.PG, Object: v.Object, Messages: sequence.Readable, last: v}
	d.Title = "what led to the violation"
	if about := cmp.Or(v.Object, v.PG); about != "" {
		d.Title += " in " + about
	}
	o.Trace, o.Quiet = explanation{d, a}, false
	Try(o)
	return a.lines, d
}

// explanation passes a trace on to both of Explain's results.
type explanation struct {
	*Diagram
	lines *around
}

func (e explanation) Write(line []byte) (int, error) {
	_, _ = e.lines.Write(line) // never fails
	return e.Diagram.Write(line)
}

func newAround(v *Violation, n int) *around {
	return &around{pg: field("pg", v.PG), object: field("object", v.Object), until: v.At, n: n}
}

// around keeps the most recent lines that are relevant to a violation.
type around struct {
	pg, object []byte // JSON fields to look for in a trace line; nil matches any value
	until      time.Duration
	n          int
	lines      []string
}

// field formats a string field as it appears in a trace line.
func field(name, value string) []byte {
	if value == "" {
		return nil
	}
	return append(appendString([]byte(`"`+name+`":`), value), ',')
}

// Write keeps a line if it is relevant to the violation.
func (a *around) Write(line []byte) (int, error) {
	if timeOf(line) <= a.until && a.matters(line) {
		if len(a.lines) == a.n {
			a.lines = append(a.lines[:0], a.lines[1:]...)
		}
		a.lines = append(a.lines, string(bytes.TrimSuffix(line, []byte("\n"))))
	}
	return len(line), nil
}

// matters reports whether a line is relevant to the violation.
func (a *around) matters(line []byte) bool {
	flat := append(slices.Clone(bytes.TrimSuffix(line, []byte("}\n"))), ',')
	switch {
	case bytes.Contains(flat, []byte(`"event":"session",`)), bytes.Contains(flat, []byte(`"event":"durable",`)):
		return false
	case bytes.Contains(flat, []byte(`"object":`)):
		if a.object != nil {
			return bytes.Contains(flat, a.object)
		}
		return a.pg == nil || bytes.Contains(flat, a.pg)
	case bytes.Contains(flat, []byte(`"event":"step",`)):
		return false // the message was already traced when it arrived
	case bytes.Contains(flat, []byte(`"peer":`)):
		return a.pg == nil || bytes.Contains(flat, a.pg)
	}
	return true
}

// timeOf returns the timestamp of a trace line.
func timeOf(line []byte) time.Duration {
	var us int64
	for _, c := range bytes.TrimPrefix(line, []byte(`{"t":`)) {
		if c < '0' || c > '9' {
			break
		}
		us = us*10 + int64(c-'0')
	}
	return time.Duration(us) * time.Microsecond
}
