package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChangeOptions(t *testing.T) {
	o, err := parseOptions([]string{"-changes", "all"}, io.Discard)
	if err != nil || len(o.changes) != 5 || len(o.rows) != 0 || o.osds() != changeOSDs {
		t.Errorf("%+v: %v", o, err)
	}
	for args, want := range map[string]string{
		"-changes=":                     "expected map",
		"-changes move":                 "expected map",
		"-changes kill:4K:1":            "expected map",
		"-changes move:4K:0":            "expected map",
		"-changes move:64M:1000":        "8G in total",
		"-changes map,map":              "listed twice",
		"-changes map -erasure":         "-erasure does not apply",
		"-changes map -rows read:4K:1":  "-rows does not apply",
		"-changes map -longest-move 0s": "at least 1s",
		"-longest-move 1m":              "only to -changes",
	} {
		if _, err := parseOptions(strings.Fields(args), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, expected %q", args, err, want)
		}
	}
}

// A move that did not finish must not pass for a result.
func TestSavedChanges(t *testing.T) {
	file := filepath.Join(t.TempDir(), "run.json")
	err := os.WriteFile(file, []byte(`{"changes":true}
{"system":"ceph","change":"join","figure":"s","value":45,"lower_bound":true,"methods":["logs"]}
{"system":"zeph","change":"join","figure":"s","value":20,"methods":["backfill"]}
{"system":"zeph","change":"join","figure":"s","value":40,"methods":["backfill"]}
`), 0o644)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err = run(t.Context(), []string{"-from", file, "-o", "markdown"}, &out, io.Discard)
	if want := "| ≥ 45.0 by logs | 30.0 (20.0–40.0) by backfill |"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("%v: expected %q in\n%s", err, want, &out)
	}
}
