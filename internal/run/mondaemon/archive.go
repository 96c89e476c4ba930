package mondaemon

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/disk/durable"
)

// archive appends cluster log records to monthly files in the audit subdirectory of the data directory, because the
// monitor's state only keeps the newest lines. The monitor does not need these files to start.
type archive struct {
	dir  string
	log  *slog.Logger
	wake chan struct{} // signaled while records are waiting; capacity 1

	mu      sync.Mutex
	waiting []mon.Record

	month   string          // the month of the last write
	known   map[string]bool // hashes of the newest records in that month's file when it was chosen
	warning string          // the last warning logged
}

const (
	maxWaiting  = 10_000          // maximum records buffered while the disk is full
	archiveTail = 2 << 20         // bytes read of a file; covers more records than the monitor state keeps
	archiveSync = 1 * time.Second // interval between syncs
)

func newArchive(dir string, log *slog.Logger) *archive {
	return &archive{dir: dir, log: log, wake: make(chan struct{}, 1)}
}

// add queues records for the archive without waiting for the disk.
func (a *archive) add(records []mon.Record) {
	a.mu.Lock()
	a.waiting = append(a.waiting, records...)
	a.waiting = a.waiting[max(0, len(a.waiting)-maxWaiting):]
	a.mu.Unlock()
	a.wakeUp()
}

func (a *archive) wakeUp() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// run writes records until done is closed. It waits briefly after the first record in order to batch more, and causes
// no wakeups while the monitor is idle.
func (a *archive) run(done <-chan struct{}) {
	for ended := false; !ended; {
		select {
		case <-a.wake:
			ended = !sleep(archiveSync, done)
		case <-done:
			ended = true
		}
		err := a.flush()
		if err == nil {
			continue
		}
		a.wakeUp()
		if err.Error() != a.warning {
			a.warning = err.Error()
			a.log.Warn("cannot archive the cluster log; keeping the newest lines in memory", "err", err)
		}
	}
}

// sleep waits for a duration. It returns false if done is closed first.
func sleep(d time.Duration, done <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-done:
		return false
	}
}

// flush writes the queued records that have not been archived yet. If the write fails, they are requeued.
func (a *archive) flush() error {
	a.mu.Lock()
	records := a.waiting
	a.waiting = nil
	a.mu.Unlock()
	if len(records) == 0 {
		return nil
	}
	for len(records) > 0 {
		month := monthOf(&records[0])
		n := slices.IndexFunc(records, func(r mon.Record) bool { return monthOf(&r) != month })
		if n < 0 {
			n = len(records)
		}
		if err := a.write(month, records[:n]); err != nil {
			a.mu.Lock()
			a.waiting = append(records, a.waiting...)
			a.mu.Unlock()
			return err
		}
		records = records[n:]
	}
	a.warning = ""
	return nil
}

func monthOf(r *mon.Record) string { return time.UnixMilli(int64(r.Time)).UTC().Format("2006-01") }

// write appends records to a month's file and syncs it.
func (a *archive) write(month string, records []mon.Record) error {
	if month != a.month {
		known, err := a.readKnown(month)
		if err != nil {
			return err
		}
		a.month, a.known = month, known
	}
	var text []byte
	for i := range records {
		if !a.known[string(records[i].Head)] {
			text = append(text, records[i].Line()...)
		}
	}
	if len(text) == 0 {
		return nil
	}
	if err := durable.MkdirAll(a.dir, 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(a.dir, month+".jsonl"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	end, err := wholeLines(f)
	if err = errors.Join(err, f.Truncate(end)); err != nil {
		return err
	}
	if _, err = f.WriteAt(text, end); err == nil {
		err = f.Sync()
	}
	if err == nil && end == 0 {
		err = durable.SyncDir(a.dir) // the file may be new
	}
	// truncate the file so that the retry rewrites the records; repeating only the fsync would falsely succeed
	if err != nil {
		return errors.Join(err, f.Truncate(end))
	}
	return nil
}

// wholeLines returns the offset after a file's last complete line. Any bytes beyond that offset are left over from an
// interrupted write.
func wholeLines(f *os.File) (int64, error) {
	tail, from, err := readTail(f)
	return from + int64(bytes.LastIndexByte(tail, '\n')+1), err
}

func readTail(f *os.File) (tail []byte, from int64, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	from = max(0, info.Size()-archiveTail)
	tail, err = io.ReadAll(io.NewSectionReader(f, from, archiveTail))
	return tail, from, err
}

// readKnown returns the hashes of the newest records in a month's file. That is not always the last file, because a
// clock may have been ahead.
func (a *archive) readKnown(month string) (map[string]bool, error) {
	f, err := os.Open(filepath.Join(a.dir, month+".jsonl"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tail, _, err := readTail(f)
	known := make(map[string]bool)
	for line := range bytes.Lines(tail) {
		if r, err := mon.ParseRecord(line); err == nil {
			known[string(r.Head)] = true
		}
	}
	return known, err
}
