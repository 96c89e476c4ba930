//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/bench/internal/golden"
)

const root = "../.."

// TestBlocks renders the output of a quick run, which is in testdata.
func TestBlocks(t *testing.T) {
	r, err := readResults("testdata")
	if err != nil {
		t.Fatal(err)
	}
	var text []byte
	blocks := r.blocks()
	for _, name := range slices.Sorted(maps.Keys(blocks)) {
		text = fmt.Appendf(text, "== %s\n%s", name, blocks[name])
	}
	golden.Check(t, "testdata/blocks.markdown", text)
	if _, err := fillPages(root, blocks); err != nil {
		t.Error(err)
	}
}

func TestPagesShowSavedResults(t *testing.T) {
	r, err := readResults(filepath.Join(root, resultsDir))
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	texts, err := fillPages(root, r.blocks())
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range pages {
		if text, err := os.ReadFile(filepath.Join(root, name)); err != nil || string(text) != texts[i] {
			t.Errorf("%s does not show the saved results (%v): run make bench-figures ARGS='-parts none'", name, err)
		}
	}
}

func TestRatiosArePairedByTurn(t *testing.T) {
	all := samples{{"r", zeph, rate, 1, 10}, {"r", ceph, rate, 2, 10}, {"r", ceph, rate, 1, 5}, {"r", zeph, rate, 2, 40}, {"r", zeph, rate, 3, 1}}
	if got := all.ratios("r", zeph, ceph, rate); !slices.Equal(got, []float64{2, 4}) {
		t.Errorf("ratios %v, want 2 and 4", got)
	}
}

func TestUnusableResults(t *testing.T) {
	for _, c := range []struct{ file, old, new, want string }{
		{"s3.txt", `"cores":`, `"cores":6`, "measure all parts again"},
		{"s3.txt", `"version":"`, `"version":"1`, "measure all parts again"},
		{"s3.txt", " minio ", " ", "expected a workload"},
		{"changes.txt", `"value":`, `"lower_bound":true,"value":`, "did not finish"},
		{"directories.txt", `"turn":`, `"turn"`, "-parts directories"},
	} {
		dir := t.TempDir()
		text, err := os.ReadFile(filepath.Join("testdata", c.file))
		edited := strings.ReplaceAll(string(text), c.old, c.new)
		err = errors.Join(err, os.CopyFS(dir, os.DirFS("testdata")), os.WriteFile(filepath.Join(dir, c.file), []byte(edited), 0o644))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := readResults(dir); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %s: got %v, want an error with %q", c.file, c.new, err, c.want)
		}
	}
}

func TestFill(t *testing.T) {
	a, b := fmt.Sprintf(startFormat, "a"), fmt.Sprintf(startFormat, "b")
	for text, want := range map[string]string{
		"1\n" + a + "old\n" + endLine + "2\n": "1\n" + a + "\nnew\n\n" + endLine + "2\n",
		b + endLine:                           "",
		a + endLine + a + endLine:             "",
		a + "prose\n":                         "",
		a + "prose\n" + b + endLine:           "",
	} {
		texts := []string{"another page\n", text}
		err := fill(texts, "a", "new\n")
		if want == "" && err == nil {
			t.Errorf("%q was accepted", text)
		} else if want != "" && texts[1] != want {
			t.Errorf("%q became %q (%v)", text, texts[1], err)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for _, args := range []string{"-parts ftp", "-parts s3,none", "-parts=", "s3"} {
		if _, err := parse(strings.Fields(args), io.Discard); err == nil {
			t.Errorf("%s was accepted", args)
		}
	}
}

// TestInterruptedCommandCleansUp checks that a benchmark gets SIGINT, and the time to handle it.
func TestInterruptedCommandCleansUp(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	progress, stderr := io.Pipe()
	go func() {
		lines := bufio.NewScanner(progress)
		for lines.Scan() {
			interrupt()
		}
	}()
	defer stderr.Close()
	mark := filepath.Join(t.TempDir(), "cleaned")
	_, err := output(ctx, stderr, "sh", "-c", `trap 'touch "$0"; exit' INT; echo started >&2; while :; do sleep 1; done`, mark)
	if _, missing := os.Stat(mark); err == nil || missing != nil {
		t.Errorf("the command ended with %v, and its cleanup with %v", err, missing)
	}
}
