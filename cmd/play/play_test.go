//go:build !js

package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/internal/web/play"
)

// maxSize is the limit for the compressed size of what a browser has to download, in bytes. It is there to catch a
// large dependency, not ordinary growth, so keep it about a tenth above the actual size.
const maxSize = 5120 << 10

// TestWasm checks that the WebAssembly and native builds of the simulator produce the same results, and therefore the
// same trace, for the same sequence of user actions.
func TestWasm(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "node", "nodejs")
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Skip("no go command: ", err)
	}
	program := filepath.Join(t.TempDir(), "play.wasm")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-l", "-gcflags=runtime=", "-gcflags=internal/...=", "-ldflags=-s -w", "-o", program, ".")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm", "GOFLAGS=")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	shrink := exec.Command("go", "-C", "../..", "run", "./scripts/wasm-shrink", program)
	if out, err := shrink.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if size := compressedSize(t, program); size > maxSize {
		t.Errorf("a browser has to load %d bytes, more than %d", size, maxSize)
	}
	calls := [][]any{
		{"start", 3, "name: small\ncluster: {mons: 1, osds: 3, pg_num: 4}\nworkload: {writers: 1, readers: 1, objects: 4}\n"},
		{"advance", 1_000_000, 60_000},
		{"do", map[string]any{"do": "kill", "osd": []string{"1"}}},
		{"advance", 1_500_000, 60_000},
		{"frame", 1, "1.2"},
		{"follow", "1.2", "", ""},
		{"now", map[string]any{"do": "start", "osd": []string{"1"}}},
		{"advance", 1_600_000, 60_000},
		{"tape", 2_000_000, false},
		{"done"},
		{"finish"},
	}
	list, err := json.Marshal(calls)
	if err != nil {
		t.Fatal(err)
	}
	run := exec.Command("node", "testdata/engine.js", filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js"), program, string(list))
	got, err := run.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, got)
	}
	var native play.Engine
	var want bytes.Buffer
	for _, c := range calls {
		args, err := json.Marshal(append([]any{}, c[1:]...))
		if err != nil {
			t.Fatal(err)
		}
		want.Write(append(native.Call(c[0].(string), args), '\n'))
	}
	if !strings.Contains(want.String(), `"trace_hash":"`) || !bytes.Equal(got, want.Bytes()) {
		t.Errorf("as WebAssembly:\n%s\nnatively:\n%s", got, want.Bytes())
	}
}

// compressedSize returns the compressed size of a file, as a web server would send it.
func compressedSize(t *testing.T, path string) int {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var small bytes.Buffer
	w := gzip.NewWriter(&small)
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return small.Len()
}
