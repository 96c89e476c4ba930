package record

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "zeph/internal/test/testenv"
)

// recorded is the directory of a recorded chaos run in which one OSD of a lab cluster was killed.
const recorded = "../testdata/kill-one"

func TestBadDirs(t *testing.T) {
	t.Parallel()
	spoilt := func(file, text string) string {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(recorded)); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	unfinished := spoilt(MapFile, "{}")
	if err := os.Remove(filepath.Join(unfinished, ReportFile)); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{
		t.TempDir(): "not a run's directory",
		unfinished:  "did not finish",
		spoilt(HistoryFile, `{"client":"a","object":"reg.0","kind":"wrote","outcome":"done"}`):                           `history.jsonl:1: kind "wrote"`,
		spoilt(FaultsFile, "{\"at_ns\":1,\"what\":\"say\"}\n{"):                                                          "faults.jsonl: after line 1",
		spoilt(ScenarioFile, "cluster: {mons: 2}"):                                                                       "2 monitors: expected an odd number",
		spoilt(HistoryFile, `{"client":"a","object":"reg.0","kind":"read","outcome":"perhaps","begin_ns":1,"end_ns":2}`): `outcome "perhaps"`,
	} {
		if _, err := Read(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: expected %q", err, want)
		}
	}
}

// Up to release 0.12, a run accepted a share without its sign as a percentage.
func TestOldShareKeepsItsMeaning(t *testing.T) {
	dir := t.TempDir()
	err := errors.Join(os.CopyFS(dir, os.DirFS("../testdata/kill-one")),
		os.WriteFile(filepath.Join(dir, ScenarioFile), []byte("expect: [available at least 0.99]"), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	if r, err := Read(dir); err != nil || r.Scenario.Expect[0].String() != "available at least 0.99 %" {
		t.Errorf("got %+v, %v", r, err)
	}
}
