package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestBadOptions(t *testing.T) {
	for args, want := range map[string]string{
		"-inputs flat":        "a number of files",
		"-inputs flat:0":      "a number of files",
		"-inputs deep:5":      "expected a directory",
		"-interfaces cli,ftp": `"ftp"`,
		"-turns 0":            "at least one turn",
		"cli":                 "only flags",
	} {
		if _, err := parse(strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", args, err, want)
		}
	}
}

func TestInputs(t *testing.T) {
	written := func(text string) (tree, string) {
		in, err := parseInput(text)
		if err != nil {
			t.Fatal(err)
		}
		dir := filepath.Join(t.TempDir(), "tree")
		if err := in.write(dir); err != nil {
			t.Fatal(err)
		}
		found, err := survey(dir)
		if err != nil {
			t.Fatal(err)
		}
		return found, dir
	}
	nested, dir := written("nested:70")
	if len(nested.names) != 70 || !slices.Contains(nested.names, "p1/d8/f69") {
		t.Errorf("a nested tree has %v", nested.names)
	}
	if flat, _ := written("flat:70"); flat.bytes != nested.bytes || !slices.Contains(flat.names, "f69") {
		t.Errorf("a flat tree has %d bytes, want %d, in %v", flat.bytes, nested.bytes, flat.names)
	}
	if copied, _ := written(dir); copied.bytes != nested.bytes || !slices.Equal(copied.names, nested.names) {
		t.Errorf("the copy of a directory has %d bytes, want %d, in %v", copied.bytes, nested.bytes, copied.names)
	}
}

func TestReportHasMediansAndGaps(t *testing.T) {
	var r report
	small, large := r.addInput("small", tree{names: make([]string, 10)}), r.addInput("large", tree{names: make([]string, 100)})
	for _, seconds := range []float64{9, 1, 2} {
		small.add(row{"cli", "put"}, timing{wall: seconds})
	}
	small.add(row{"cli", "get"}, timing{wall: 3})
	large.add(row{"cli", "put"}, timing{wall: 20})
	got := r.table("", func(_ *column, t timing) float64 { return t.wall }).Rows
	want := [][]string{{"cli", "put", "2.00", "20.0"}, {"cli", "get", "3.00", ""}}
	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %q, want %q", got, want)
	}
}
