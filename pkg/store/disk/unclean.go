package disk

import (
	"fmt"
)

// After an unclean shutdown, the newest durable batch may be lost undetectably, because a corrupt batch at the end of
// the journal looks like a torn write. The store counts unclean shutdowns so that peering can tell when to verify this
// store's PG logs against another replica.

// Warnings returns messages, meant for logging, about the problems that Open recovered from.
func (s *Store) Warnings() []string { return s.wal.warnings }

// countStops returns the number of unclean shutdowns, and whether the most recent shutdown was unclean.
func (w *wal) countStops() (stops uint64, unclean bool) {
	st := w.state
	backup, err := w.views.shown.number(stopsKey)
	hadState := err == nil
	covered, _ := w.views.shown.number(checkpointKey) // cannot fail: wal.open has already read this key
	// Release 0.2 does not update the state file. If it shut down uncleanly, the journal has batches that are newer
	// than both the last checkpoint and the last batch recorded in the state file.
	hasNewerBatches := w.journal.Last() > max(covered, st.Durable)
	newlyTorn := w.journal.Torn() && !(st.Torn && w.journal.Last() == st.Durable)
	unclean = hasNewerBatches || newlyTorn
	if st.saved {
		unclean = unclean || !st.Closed || backup > st.UncleanStops
	} else {
		unclean = unclean || hadState || st.Durable > 0
	}
	stops = max(st.UncleanStops, backup)
	if unclean {
		stops++
	}
	return stops, unclean
}

// markOpen counts the previous shutdown if it was unclean, and marks the store as open so that a crash of this process
// will be counted too.
//
// The index keeps a backup of the count, in case the state file is lost. If the state file cannot be written because
// the disk is full, the backup is incremented instead. The next Open counts an unclean stop if the backup exceeds the
// count in the state file.
func (w *wal) markOpen() error {
	var unclean bool
	if w.uncleanStops, unclean = w.countStops(); unclean {
		w.warnUnclean()
	}
	w.state.Covered, _ = w.views.shown.number(checkpointKey)
	backup := w.uncleanStops
	rejected := w.saveState(false)
	if isRejected(rejected) {
		backup++
		w.warnings = append(w.warnings, fmt.Sprintf("%v: the next start will count this as an unclean stop", rejected))
	} else if rejected != nil {
		return rejected
	}
	if was, err := w.views.shown.number(stopsKey); err == nil && was == backup {
		return nil
	}
	r := numberRow(stopsKey, backup)
	switch _, err := w.index.commitRows([]row{r}); {
	case err == nil:
		return w.index.renew(false)
	case !hasNoSpace(err):
		return err
	case rejected != nil:
		return fmt.Errorf("mark the store as open: %w: free %d KiB on the disk", rejected, stateBytes>>10)
	}
	w.views.working.set(r) // the next checkpoint writes the row to the index
	w.views.show()
	return nil
}

func (w *wal) warnUnclean() {
	text := "the store was not closed cleanly"
	if _, err := w.views.shown.number(stopsKey); err == nil && !w.state.saved {
		text = fmt.Sprintf("the file %s is missing or corrupt, so the last stop counts as unclean", w.state.name)
	}
	if w.journal.Torn() {
		text += fmt.Sprintf("; discarded the incomplete batch %d at the end of the journal, which is normal after a power "+
			"failure, but loses acknowledged writes without another replica if the disk has corrupted it", w.journal.Last()+1)
	}
	w.warnings = append(w.warnings, text)
}
