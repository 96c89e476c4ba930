package objectcmd

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"iter"
	"runtime"
	"slices"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

var memoryFiles = flag.Int("files", 20_000, "number of files for TestMemoryPerFile")

const memoryPrefix = "backup/"

// memoryPath returns a path of 40 bytes.
func memoryPath(i int) string { return fmt.Sprintf("photos/2026/album-%04d/image-%07d.jpg", i/1000, i) }

func fakeListing(n int) iter.Seq2[client.Info, error] {
	return func(yield func(client.Info, error) bool) {
		for i := range n {
			info := client.Info{Name: memoryPrefix + memoryPath(i), Size: 100, Modified: time.UnixMilli(1e12)}
			if !yield(info, nil) {
				return
			}
		}
	}
}

func fakeFiles(n int) (files []*filePair) {
	for i := range n {
		p := newPair(memoryPath(i), memoryPrefix+memoryPath(i))
		p.file.exists, files = true, append(files, p)
	}
	sortPairs(files)
	return files
}

func liveBytes() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// heapProbe measures the live heap when the first output arrives, which is when an encoder would hold all of it.
type heapProbe struct{ live int }

func (p *heapProbe) Write(b []byte) (int, error) {
	if p.live == 0 {
		p.live = liveBytes()
	}
	return len(b), nil
}

// TestMemoryPerFile checks the cost per file that docs/reference/cli.md states. It measures the live heap, and the
// garbage collector needs half as much again. To see a process's peak, run one case with -files 1000000 under time -v.
func TestMemoryPerFile(t *testing.T) {
	n := *memoryFiles
	daemon.LimitHeapGrowth()
	ls := func(format render.Format) func(io.Writer) error {
		return func(out io.Writer) error {
			list, err := collectObjects(fakeListing(n), 0)
			if err != nil {
				return err
			}
			list.long = true
			return list.print(&app.App{Stdout: out, Output: format})
		}
	}
	sync := func(upload bool, files, listed int) func(io.Writer) error {
		return func(out io.Writer) error {
			a := &app.App{Stdout: out, Stderr: io.Discard, Output: render.FormatJSON}
			s := &syncer{objects: &objects{a: a}, upload: upload, root: t.TempDir(), remote: target{"demo", memoryPrefix}}
			s.fails = &failures{a: a, bar: a.StartProgress("", "", -1)}
			pairs, _, err := s.pairUp(fakeFiles(files), fakeListing(listed), nil)
			if err != nil || len(pairs) != n {
				return fmt.Errorf("got %d pairs and %v", len(pairs), err)
			}
			for _, p := range pairs {
				s.record(updated, p)
			}
			return s.printResult(pairs)
		}
	}
	for _, c := range []struct {
		name    string
		perFile int
		run     func(io.Writer) error
	}{
		{"ls", 150, ls(render.FormatTable)}, {"ls_json", 150, ls(render.FormatJSON)},
		{"first_upload", 180, sync(true, n, 0)}, {"next_upload", 180, sync(true, n, n)},
		{"first_download", 180, sync(false, 0, n)}, {"next_download", 180, sync(false, n, n)},
	} {
		t.Run(c.name, func(t *testing.T) {
			const fixed = 2 << 20 // for the batch that is being encoded
			before, probe := liveBytes(), &heapProbe{}
			if err := c.run(probe); err != nil {
				t.Fatal(err)
			}
			used := probe.live - before
			t.Logf("%d live bytes per file", used/n)
			if used <= 0 || used > fixed+n*c.perFile {
				t.Errorf("%d bytes for %d files, want at most %d each", used, n, c.perFile)
			}
		})
	}
}

// A list that is written in batches looks as if it had been encoded at once, wherever it is in the document.
func TestLongList(t *testing.T) {
	type document struct {
		Before string       `json:"before,omitempty"`
		Items  []syncChange `json:"items"`
		After  []string     `json:"after,omitempty"`
	}
	const tricky = "\n  \"items\": []\nitems: []\n  ]\n<&>\u009b"
	for _, format := range []render.Format{render.FormatJSON, render.FormatYAML} {
		for _, n := range []int{0, 1, itemsPerBatch, itemsPerBatch + 1} {
			for _, doc := range []document{{}, {Before: tricky, After: []string{tricky}}} {
				var got, want bytes.Buffer
				items := slices.Repeat([]syncChange{{"upload", tricky}}, n)
				doc.Items = []syncChange{}
				if err := writeLongList(&got, format, doc, "items", slices.Values(items)); err != nil {
					t.Fatal(err)
				}
				doc.Items = append(doc.Items, items...)
				if err := format.Write(&want, unescapedJSON{render.JSON{Value: doc}}); err != nil {
					t.Fatal(err)
				}
				if got.String() != want.String() {
					t.Errorf("%v with %d items: got\n%.400s\nwant\n%.400s", format, n, &got, &want)
				}
			}
		}
	}
}
