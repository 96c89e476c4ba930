package main

import (
	"io"
	"strings"
	"testing"
)

func TestOptions(t *testing.T) {
	o, err := parseOptions(nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if !o.ceph || len(o.builds) != 1 || o.builds[0].name != "zeph" {
		t.Errorf("%+v", o)
	}
	for _, r := range o.rows {
		if rateTargets[r] == 0 {
			t.Errorf("%v has no target", r)
		}
	}
	if len(o.rows) != len(rateTargets) {
		t.Errorf("%d rows for %d targets", len(o.rows), len(rateTargets))
	}
	o, err = parseOptions(strings.Fields("-ceph=false -zeph old=/a -zeph new=/b -rows read:1M:2 -turns 3"), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if o.ceph || o.turns != 3 || len(o.builds) != 2 || o.builds[1] != (build{name: "new", directory: "/b"}) || o.rows[0] != (row{"read", 1 << 20, 2}) {
		t.Errorf("%+v", o)
	}
}

func TestRowDurations(t *testing.T) {
	const args = "-seconds 2 -long 1m -rows read:4K:1,write:4K:1@20,sustained:4K:1,sustained:4K:2@30"
	o, err := parseOptions(strings.Fields(args), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{2, 20, 60, 30} {
		if got := o.secondsOf(o.rows[i]); got != want {
			t.Errorf("%v: %v s, expected %v", o.rows[i], got, want)
		}
	}
}

func TestPythonRows(t *testing.T) {
	o, err := parseOptions([]string{"-rows", "python"}, io.Discard)
	if err != nil || len(o.rows) != 6 {
		t.Fatalf("%v: %v", o.rows, err)
	}
	for _, r := range o.rows {
		if op := r.job(1).Op; !r.isPython() || (op != "read" && op != "write") {
			t.Errorf("%v: the job's operation is %q", r, op)
		}
	}
}

// A sustained row runs once, on the last clusters.
func TestRowsOf(t *testing.T) {
	for args, want := range map[string]string{
		"":                 "plain read, plain read, encrypted read, encrypted read, encrypted sustained",
		"-encrypted=false": "plain read, plain read, plain sustained",
		"-long 0":          "plain read, plain read, encrypted read, encrypted read",
	} {
		o, err := parseOptions(strings.Fields(args+" -turns 2 -rows sustained:4K:1,read:4K:1"), io.Discard)
		var got []string
		for _, encrypted := range o.sessions {
			for turn := range o.turns + 1 {
				for _, r := range o.rowsOf(turn, encrypted) {
					got = append(got, sessionName(encrypted)+" "+r.op)
				}
			}
		}
		if err != nil || strings.Join(got, ", ") != want {
			t.Errorf("%s: %q, expected %s: %v", args, got, want, err)
		}
	}
}

func TestErasureRowsHaveTargets(t *testing.T) {
	o, err := parseOptions([]string{"-erasure"}, io.Discard)
	if err != nil || len(o.rows) != len(erasureTargets) {
		t.Fatalf("%d rows for %d targets: %v", len(o.rows), len(erasureTargets), err)
	}
	for _, r := range o.rows {
		if erasureTargets[r] == 0 {
			t.Errorf("%v has no target", r)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for args, want := range map[string]string{
		"-zeph new":                     "expected NAME=DIR",
		"-zeph a=/x -zeph a=/y":         "-zeph a=/y: the name is in use already",
		"-zeph ceph=/x":                 "the name is in use already",
		"-rows write:4K":                `row "write:4K": expected`,
		"-rows scan:4K:1":               "expected write or read",
		"-rows read:0:1":                "a size of at most 64M",
		"-rows read:65M:1":              "a size of at most 64M",
		"-rows read:4K:0":               "1 to 1024 in flight",
		"-rows read:4K:1@":              "0.1 to 3600 seconds",
		"-rows read:4K:1@NaN":           "0.1 to 3600 seconds",
		"-rows read:4K:1,read:4K:1@2":   "listed twice",
		"-rows overwrite:2M:1":          "at most 1M",
		"-plain=false -encrypted=false": "nothing to measure",
		"-long 0 -rows sustained:4K:1":  "nothing to measure",
		"-long -1s":                     "expected a duration",
		"-balancer":                     "applies only to -changes",
		"-balancer -changes kill":       "needs -ceph=false",
		"-turns 0":                      "-turns 0: expected 1 to 1000",
		"-seconds NaN":                  "-seconds NaN: expected 0.1 to 3600",
		"-o xml":                        "expected one of text, markdown, json",
		"-from run.json -o json":        "the file has that format already",
		"-turns 3 more":                 `unexpected argument "more"`,
		"-from /none/run.json -o=x":     "expected one of",
	} {
		if _, err := parseOptions(strings.Fields(args), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, expected %q", args, err, want)
		}
	}
}

func TestObjects(t *testing.T) {
	for text, want := range map[string]int{"write:4K:16": 1024, "write:4M:4": 16, "write:4M:64": 64, "read:64K:16": 1024} {
		r, err := parseRow(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.job(1).Objects.Count; got != want {
			t.Errorf("%s: %d objects, expected %d", text, got, want)
		}
	}
}
