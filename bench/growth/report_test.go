package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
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
