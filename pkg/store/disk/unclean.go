package disk

import (
	"fmt"
)

// After an unclean shutdown, the newest durable batch may be lost undetectably, because a corrupt batch at the end of
// the journal looks like a torn write. The store counts unclean shutdowns so that peering can tell when to verify this
// store's PG logs against another replica.

// Warnings returns messages, meant for logging, about the problems that Open recovered from.
func (s *Store) Warnings() []string { return s.warnings }

// countStops returns the number of unclean shutdowns, and whether the most recent shutdown was unclean.
func (s *Store) countStops() (stops uint64, unclean bool) {
	st := s.state
	backup, err := s.shown.number(stopsKey)
	hadState := err == nil
	covered, _ := s.shown.number(checkpointKey) // cannot fail: openJournal has already read this key
	// Release 0.2 does not update the state file. If it shut down uncleanly, the journal has batches that are newer
	// than both the last checkpoint and the last batch recorded in the state file.
	unclean = s.journal.Last() > max(covered, st.Durable) || s.journal.Torn() && !(st.Torn && s.journal.Last() == st.Durable)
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
func (s *Store) markOpen() error {
	var unclean bool
	if s.uncleanStops, unclean = s.countStops(); unclean {
		s.warnUnclean()
	}
	s.state.Covered, _ = s.shown.number(checkpointKey)
	backup := s.uncleanStops
	rejected := s.saveState(false)
	if isRejected(rejected) {
		backup++
		s.warnings = append(s.warnings, fmt.Sprintf("%v: the next start will count this as an unclean stop", rejected))
	} else if rejected != nil {
		return rejected
	}
	if was, err := s.shown.number(stopsKey); err == nil && was == backup {
		return nil
	}
	r := numberRow(stopsKey, backup)
	switch err := s.commitRows([]row{r}); {
	case err == nil:
		return s.renewIndex(false)
	case !hasNoSpace(err):
		return err
	case rejected != nil:
		return fmt.Errorf("mark the store as open: %w: free %d KiB on the disk", rejected, stateBytes>>10)
	}
	s.working.set(r) // the next checkpoint writes the row to the index
	s.show(s.working.snapshot())
	return nil
}

func (s *Store) warnUnclean() {
	text := "the store was not closed cleanly"
	if _, err := s.shown.number(stopsKey); err == nil && !s.state.saved {
		text = fmt.Sprintf("the file %s is missing or corrupt, so the last stop counts as unclean", s.state.name)
	}
	if s.journal.Torn() {
		text += fmt.Sprintf("; discarded the incomplete batch %d at the end of the journal, which is normal after a power "+
			"failure, but loses acknowledged writes without another replica if the disk has corrupted it", s.journal.Last()+1)
	}
	s.warnings = append(s.warnings, text)
}

// saveState durably records where the journal currently ends.
func (s *Store) saveState(closed bool) error {
	st := state{
		UncleanStops: s.uncleanStops, Covered: s.state.Covered, Durable: s.journal.Last(), Closed: closed, Torn: s.journal.Torn(),
	}
	inUse := s.journal.InUse()
	st.Count = uint8(copy(st.Segments[:], inUse[max(0, len(inUse)-len(st.Segments)):]))
	return s.state.save(st)
}

// noteDurable records in the state file that the newest batch is durable, before the batch is acknowledged. The file is
// synced only for the first batch of a segment. A full copy-on-write file system may reject the update, which is
// harmless, because the previously recorded batch number is still a valid lower bound.
func (s *Store) noteDurable() (err error) {
	if inUse := s.journal.InUse(); inUse[len(inUse)-1].First == s.journal.Last() {
		err = s.saveState(false)
	} else {
		err = s.state.advance(s.journal.Last())
	}
	if isRejected(err) {
		return nil
	}
	return err
}
