package main

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/bench/internal/golden"
)

// example returns a report of two benchmark runs, with one data point that both runs measured.
func example() *report {
	return &report{
		runs: []header{{"make bench-growth", "a machine & more"}, {`make bench-growth ARGS="-only join"`, "a machine & more"}},
		readings: []reading{
			{"flight", "write 4 KiB", 1, values{opsPerS: 500, p50: 1.5, p99: 4}},
			{"flight", "write 4 KiB", 16, values{opsPerS: 2000, p50: 7, p99: 20}},
			{"flight", "read 4 KiB", 1, values{opsPerS: 4000, p50: 0.2, p99: 0.7}},
			{"join", "200 writes/s", 10, values{bootEpochs: 1, gap: 80.25}},
			{"flight", "write 4 KiB", 16, values{opsPerS: 3000, p50: 6, p99: 10}},
		},
	}
}

// A report's output matches the golden files in testdata.
func TestShow(t *testing.T) {
	for _, format := range []string{"text", "markdown"} {
		var got bytes.Buffer
		if err := example().show(&got, format); err != nil {
			t.Fatal(err)
		}
		golden.Check(t, filepath.Join("testdata", "report."+format), got.Bytes())
	}
}

func TestReadReport(t *testing.T) {
	want := example()
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.Encode(want.runs[0])
	for _, got := range want.readings[:3] {
		enc.Encode(got)
	}
	enc.Encode(want.runs[1])
	for _, got := range want.readings[3:] {
		enc.Encode(got)
	}
	file := filepath.Join(t.TempDir(), "run.json")
	read := func(text string) (*report, error) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return readReport(file)
	}
	if got, err := read(b.String()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v (%v), expected %+v", got, err, want)
	}
	for text, want := range map[string]string{"": "no measurements", `{"series": "flights"}`: `line 1: unknown series "flights"`, b.String() + "not JSON": "line 8"} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, expected %q", text, err, want)
		}
	}
}

func TestPlot(t *testing.T) {
	var b bytes.Buffer
	if err := example().plot(&b); err != nil {
		t.Fatal(err)
	}
	picture := b.String()
	for dec := xml.NewDecoder(&b); ; {
		if _, err := dec.Token(); err == io.EOF {
			break
		} else if err != nil {
			t.Fatalf("not XML: %v", err)
		}
	}
	for _, part := range []string{"Operations/s vs. operations in flight", "write 4 KiB, 16: 2500", "read 4 KiB, 1: 4000", "a machine &amp; more"} {
		if !strings.Contains(picture, part) {
			t.Errorf("%q is missing in\n%s", part, picture)
		}
	}
	if strings.Contains(picture, "OSDs") {
		t.Error("there is a panel without results")
	}
	if err := new(report).plot(io.Discard); err == nil {
		t.Error("a plot without results")
	}
}

// Every metric that a chart panel plots is a column of that panel's data series.
func TestPanels(t *testing.T) {
	for _, p := range panels {
		for _, c := range p.curves {
			if s := seriesNamed(p.series); s == nil || !slices.Contains(s.columns, c.figure) {
				t.Errorf("%s: series %s has no figure %q", p.title, p.series, c.figure)
			}
		}
	}
}

func TestAxis(t *testing.T) {
	for _, tt := range []struct {
		least, most float64
		log         bool
		want        []float64
	}{
		{300, 21000, true, []float64{100, 1000, 10000, 100000}},
		{1, 10, true, []float64{1, 10}},
		{5, 5, true, []float64{1, 10}},
		{3, 21000, false, []float64{0, 5000, 10000, 15000, 20000, 25000}},
		{0, 0, false, []float64{0, 1}},
	} {
		a := newAxis(tt.least, tt.most, tt.log)
		if !slices.Equal(a.ticks, tt.want) {
			t.Errorf("%v to %v: ticks %v, expected %v", tt.least, tt.most, a.ticks, tt.want)
		}
		if low, high := a.position(a.ticks[0]), a.position(a.high); low != 0 || high != 1 {
			t.Errorf("%v to %v: ends at %v and %v", tt.least, tt.most, low, high)
		}
	}
}
