package mondaemon

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/core/mon"
	"zeph/pkg/osdmap"
)

// chain returns n hash-chained audit records, the first of which falls in the last second of a month.
func chain(n int) []mon.Record {
	var all []mon.Record
	var head []byte
	start := time.Date(2026, 1, 31, 23, 59, 59, 0, time.UTC)
	for i := range n {
		at := start.Add(time.Duration(i) * 500 * time.Millisecond).UnixMilli()
		record := fmt.Appendf(nil, `{"seq":%d,"time_ms":%d,"text":"x"}`, i+1, at)
		sum := sha256.Sum256(append(head, record...))
		head = sum[:]
		all = append(all, mon.Record{Seq: uint64(i + 1), Time: osdmap.UnixMilli(at), Head: head, JSON: record})
	}
	return all
}

// checkArchive checks that the archive files in dir contain exactly the records in want.
func checkArchive(t *testing.T, dir string, want []mon.Record) {
	t.Helper()
	var got []byte
	for _, month := range []string{"2026-01", "2026-02"} {
		text, err := os.ReadFile(filepath.Join(dir, month+".jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, text...)
	}
	var head []byte
	n := 0
	for line := range bytes.Lines(got) {
		r, err := mon.ParseRecord(line)
		if err != nil || !r.Follows(head) || r.Seq != uint64(n+1) {
			t.Fatalf("line %d: %q: %v", n+1, line, err)
		}
		head = r.Head
		n++
	}
	if n != len(want) {
		t.Errorf("%d lines, want %d", n, len(want))
	}
}

// TestArchive checks that each record is written once even though a restart delivers the old ones again, and that a
// line torn by a crash is replaced.
func TestArchive(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "audit")
	records := chain(8)
	start := func() *archive { return newArchive(dir, slog.New(slog.DiscardHandler)) }
	a := start()
	a.add(records[:5])
	if err := a.flush(); err != nil {
		t.Fatal(err)
	}
	checkArchive(t, dir, records[:5])

	file := filepath.Join(dir, "2026-02.jsonl")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text[:len(text)-3], 0o600); err != nil {
		t.Fatal(err)
	}
	a = start()
	a.add(records[:6])
	a.add(records[6:])
	if err := a.flush(); err != nil {
		t.Fatal(err)
	}
	checkArchive(t, dir, records)
}

// TestArchiveWaitsForTheDisk checks that records that could not be written are written later.
func TestArchiveWaitsForTheDisk(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "audit")
	if err := os.WriteFile(dir, nil, 0o600); err != nil { // a file in place of the directory
		t.Fatal(err)
	}
	a := newArchive(dir, slog.New(slog.DiscardHandler))
	records := chain(8)
	a.add(records[:4])
	if err := a.flush(); err == nil {
		t.Fatal("no error")
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	a.add(records[4:])
	done := make(chan struct{})
	close(done)
	a.run(done) // on shutdown, the archiver flushes the remaining records
	checkArchive(t, dir, records)
}

// TestArchiveAfterWrongClock checks that a restart repeats no record although later months have files.
func TestArchiveAfterWrongClock(t *testing.T) {
	t.Parallel()
	dir, records := t.TempDir(), chain(8)
	for _, month := range []string{"2036-01", "2036-02"} {
		if err := os.WriteFile(filepath.Join(dir, month+".jsonl"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		a := newArchive(dir, slog.New(slog.DiscardHandler))
		a.add(records)
		if err := a.flush(); err != nil {
			t.Fatal(err)
		}
	}
	checkArchive(t, dir, records)
}
