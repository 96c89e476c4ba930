package authcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"zeph/internal/cli/app"
	"zeph/pkg/status"
)

const (
	// filingDelay is how long a monitor buffers audit records before appending them to its audit file.
	filingDelay = time.Second
	// maxBehind is how many of the newest records may be absent from a copy of an audit file, on the assumption that
	// they were logged after the copy was made. Such a gap causes only a warning.
	maxBehind = 20
)

// compareWithCluster checks the start and the end of the audit trail against the records still in the cluster log. If a
// monitor may still be writing to the audit files, it rereads them, so the caller must verify the returned trail
// instead of t.
func compareWithCluster(ctx context.Context, a *app.App, c app.Commander, t *trail) (*trail, error) {
	oldest, newest := t.ends()
	ask := func() ([]status.LogLine, error) {
		log, err := app.Ask[status.LogLines](ctx, c, "log", app.Arguments{"after": fmt.Sprint(max(oldest.Seq, 2) - 2)})
		if err != nil {
			return nil, err
		}
		return log.Lines, nil
	}
	lines, err := ask()
	if err != nil {
		return nil, err
	}
	var due status.LogLine // the last record that the files are required to contain
	if len(lines) > 0 {
		due = lines[len(lines)-1]
	}
	if due.Seq > newest.Seq && time.Since(time.UnixMilli(int64(due.TimeMS))).Abs() < time.Minute {
		select {
		case <-time.After(3 * filingDelay):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		if t, err = readTrail(t.files, t.noted); err != nil || len(t.records) == 0 {
			return t, err
		}
		if lines, err = ask(); err != nil {
			return nil, err
		}
		oldest, newest = t.ends()
	}

	if i := slices.IndexFunc(lines, func(l status.LogLine) bool { return l.Seq+1 == oldest.Seq }); i >= 0 {
		t.before = &lines[i]
	}
	i := slices.IndexFunc(lines, func(l status.LogLine) bool { return l.Seq >= newest.Seq })
	switch {
	case i < 0:
		t.problem("record %d: the cluster never had it", newest.Seq)
		return t, nil
	case lines[i].Seq == newest.Seq:
		t.noted = append(t.noted, notedHead{newest.Seq, lines[i].Head, "the cluster's"})
		i++
	default:
		a.Warn("the cluster no longer has record %d: add newer files, or compare with a saved hash: --head",
			newest.Seq)
	}
	if due.Seq > newest.Seq && i < len(lines) {
		t.checkEnd(a, &lines[i], due.Seq)
	}
	return t, nil
}

// checkEnd reports the likely reason why the audit files end before the record with sequence number due. next is the
// first record in the cluster log that the files do not contain.
func (t *trail) checkEnd(a *app.App, next *status.LogLine, due uint64) {
	const advice = "to check old copies, use --offline and --head"
	_, last := t.ends()
	missing := fmt.Sprintf("records %d to %d are missing", last.Seq+1, due)
	if month := monthOf(next.TimeMS); month != monthOf(last.Time) {
		// Report a problem only if the file for the missing records' month does not exist. If it does exist, the user
		// left it out on purpose, to verify only earlier months.
		if _, err := os.Stat(filepath.Join(filepath.Dir(last.file), month+".jsonl")); err != nil {
			t.problem("%s: there is no file %s.jsonl; %s", missing, month, advice)
		}
		return
	}
	info, err := os.Stat(last.file)
	filed := time.UnixMilli(int64(next.TimeMS)).Add(filingDelay)
	if err == nil && due-last.Seq <= maxBehind && info.ModTime().Before(filed) {
		a.Warn("%s: they are newer than %s", missing, last.file)
		return
	}
	t.problem("%s: %s was truncated, or its monitor is behind; %s", missing, last.file, advice)
}
