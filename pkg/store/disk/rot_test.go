package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

const (
	rotEnv     = "ZEPH_ROT_READER" // path of the directory; set if this process is the reader
	rotBitsEnv = "ZEPH_ROT_BITS"   // a rotBits value as text
)

// rotBits selects the sequence of index bits that the reader process flips, one at a time.
type rotBits struct{ from, end, high int }

// at returns the byte offset and bit number of flip i. The flips are spread over the first b.high bytes of the file,
// which is the part in use.
func (b rotBits) at(i int) (at, bit int) { return (i*b.high/b.end + i*i*31) % b.high, i % 8 }

func (b rotBits) String() string { return fmt.Sprint(b.from, " ", b.end, " ", b.high) }

// TestRot flips one bit of the index at a time. No flip may produce wrong data: either the store fails to open, or each
// read is correct or reports corruption. bbolt's pages have no checksums, so a flip can make entries unreachable, which
// a consistency check must report. The test runs in a child process, because corrupt pages can crash bbolt's check.
func TestRot(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	high := fillForRot(t, dir)
	usage, err := boltmeta.ReadUsage(filepath.Join(dir, dbName))
	must(t, err)
	flips := testenv.Size(t, 20, 200) * usage.PageSize / 4096 // larger pages are emptier, so more flips miss the entries
	bits := rotBits{end: flips, high: high}
	whole, err := os.ReadFile(filepath.Join(dir, dbName))
	if err != nil {
		t.Fatal(err)
	}
	results := map[string]int{}
	// Each iteration runs one reader process. If it crashes on a flip, the next iteration resumes after that flip.
	for ; bits.from < flips; bits.from++ {
		if err := os.WriteFile(filepath.Join(dir, dbName), whole, 0o644); err != nil {
			t.Fatal(err)
		}
		for _, result := range runRotReader(t, dir, bits) {
			results[result]++
			bits.from++
		}
		if bits.from < flips {
			results["ended"]++
		}
	}
	t.Logf("%d bits in %d bytes: %v", flips, bits.high, results)
	if results["told"] == 0 {
		t.Error("no flip was reported: does the file contain any data?")
	}
	if results["ended"] > flips/20 {
		t.Error("too many processes crashed: does guard still work?")
	}
}

// rotTime limits the total time for all flips. It only has to catch a hung reader: under the race detector on a busy
// machine, the search for the flipped bits takes minutes.
const rotTime = 15 * time.Minute

// runRotReader returns one line for each flip that the reader survived.
func runRotReader(t *testing.T, dir string, bits rotBits) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), rotTime)
	defer cancel()
	reader := exec.CommandContext(ctx, os.Args[0])
	reader.Cancel = func() error { return reader.Process.Signal(syscall.SIGQUIT) } // makes it print its stack
	reader.Env = append(os.Environ(), rotEnv+"="+dir, rotBitsEnv+"="+bits.String())
	var wrong bytes.Buffer
	reader.Stderr = &wrong
	out, err := reader.Output()
	lines := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if len(out) == 0 {
		lines = nil
	}
	var ended *exec.ExitError
	if ctx.Err() != nil {
		at, bit := bits.at(bits.from + len(lines))
		t.Fatalf("byte %d, bit %d flipped: still reading after %v: %s", at, bit, rotTime, wrong.Bytes())
	}
	if errors.As(err, &ended) && ended.ExitCode() == 2 { // exit code 2 means that the reader panicked
		at, bit := bits.at(bits.from + len(lines))
		why, _, _ := strings.Cut(wrong.String(), "\n")
		t.Logf("byte %d, bit %d flipped: the process ended: %s", at, bit, why)
	} else if err != nil {
		t.Fatalf("%v: %s", err, wrong.Bytes())
	}
	return lines
}

func rotKey(i int) store.Key {
	return store.Key{Pool: 1, Hash: uint32(i) * 0x9e3779b9, Name: fmt.Sprint("object ", i)}
}

func rotData(i int) []byte {
	return bytes.Repeat([]byte{byte(i), 1, 2, 3, byte(i)}, 200*(1+i*i%37))
}

const rotObjects = 40

// fillForRot creates a store, and returns how many bytes of its index file are in use. The rest of the file is only
// preallocated.
func fillForRot(t *testing.T, dir string) int {
	t.Helper()
	s := openNew(t, dir, Config{})
	do(t, s, func(txn *store.Txn) { txn.MakePG(pgOne, 1) })
	for i := range rotObjects {
		do(t, s, func(txn *store.Txn) {
			txn.Write(rotKey(i), 0, rotData(i))
			txn.AppendLog(pgOne, store.LogEntry{Version: store.Version{Epoch: 1, Seq: uint64(i + 1)}, Entry: rotData(i)[:100]})
			txn.SetInfo(pgOne, fmt.Append(nil, i))
		})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(filepath.Join(dir, dbName), 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	high := 0
	err = db.View(func(tx *bbolt.Tx) error { high = int(tx.Size()); return nil })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return high
}

// rotReader runs in the child process. It never writes to the store, so flipping a bit back restores the original file.
func rotReader(dir, bits string, out io.Writer) error {
	var b rotBits
	if _, err := fmt.Sscan(bits, &b.from, &b.end, &b.high); err != nil {
		return err
	}
	file, err := os.OpenFile(filepath.Join(dir, dbName), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	for i := b.from; i < b.end; i++ {
		at, bit := b.at(i)
		if err := flip(file, at, bit); err != nil {
			return err
		}
		result, err := readRotten(dir)
		if err != nil {
			return fmt.Errorf("byte %d, bit %d flipped: %w", at, bit, err)
		}
		if err := flip(file, at, bit); err != nil {
			return err
		}
		fmt.Fprintln(out, result)
	}
	return nil
}

func flip(file *os.File, at, bit int) error {
	var b [1]byte
	_, err := file.ReadAt(b[:], int64(at))
	b[0] ^= 1 << bit
	_, writeErr := file.WriteAt(b[:], int64(at))
	return errors.Join(err, writeErr)
}

// readRotten reads everything in the store, and classifies the outcome with a word such as "refused" or "unseen". It
// returns an error if a read returned wrong data.
func readRotten(dir string) (result string, err error) {
	s, err := Open(dir, Config{})
	if err != nil {
		return "refused", nil
	}
	defer func() { _ = s.Close() }()
	result, missing := "unseen", false
	for i := range rotObjects {
		got, _, err := s.Read(nil, rotKey(i), 0, store.MaxObject)
		var corrupt *store.CorruptError
		switch {
		case err == nil && !bytes.Equal(got, rotData(i)):
			return "", fmt.Errorf("%v reads wrong", rotKey(i))
		case errors.As(err, &corrupt):
			result = "told"
		case errors.Is(err, store.ErrNotFound):
			missing = true
		case err != nil:
			return "", fmt.Errorf("%v: %w", rotKey(i), err)
		}
	}
	state, err := s.PG(pgOne)
	if err == nil && string(state.Info) != "39" {
		return "", fmt.Errorf("the info is %q", state.Info)
	}
	if missing = missing || errors.Is(err, store.ErrNotFound); missing {
		result = "missing, told by fsck"
		if !checkTells(s) {
			return "", errors.New("something is missing, and no check tells")
		}
	} else if result == "unseen" && checkTells(s) {
		result = "told by fsck"
	}
	return result, nil
}

func checkTells(s *Store) bool {
	told := false
	report := func(store.Finding) { told = true }
	err := errors.Join(s.Fsck(context.Background(), store.Deep, report), s.checkPages(report))
	return told || err != nil
}
