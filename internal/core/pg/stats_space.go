package pg

import (
	"time"

	"zeph/internal/core/erasure"
	"zeph/internal/core/pg/footprint"
	"zeph/pkg/store"
)

// spaceSample is a primary's latest measurement of the disk space that its objects occupy; see package footprint.
type spaceSample struct {
	model   *footprint.Model // nil if there is no measurement, or the store cannot take one
	stats   store.PGStats    // the PG's totals at the time
	txns    uint64           // number of transactions (see host.txns) that it reflects
	expires time.Duration    // from then on, any transaction outdates it
}

const (
	// A sample is kept this long for each index entry that it has read, so sampling costs every busy PG the same.
	sampleLifePerEntry = 10 * time.Millisecond
	sampleDrift        = 8 // it is replaced earlier if a total changes by more than one part in this many
)

// due returns when to sample again, even if nothing more is written after the given number of transactions.
func (s *spaceSample) due(txns uint64) time.Duration {
	if s.model == nil || s.txns == txns {
		return notDue
	}
	return s.expires
}

// describes reports whether the sample was taken from a PG with about these totals.
func (s *spaceSample) describes(st store.PGStats) bool {
	isNear := func(then, now uint64) bool { return max(then, now)-min(then, now) <= then/sampleDrift }
	return s.model != nil && isNear(s.stats.Objects, st.Objects) && isNear(s.stats.Bytes, st.Bytes) &&
		isNear(s.stats.Clones, st.Clones) && isNear(s.stats.OmapRows, st.OmapRows)
}

// renewed returns s, or a new sample if s is outdated. It does I/O, so it runs outside the PG's state machine.
func (s spaceSample) renewed(r store.Reader, pg *store.PGState, code erasure.Code, txns uint64,
	now time.Duration) spaceSample {
	if now < s.due(txns) && s.describes(pg.Stats) {
		return s
	}
	sample, err := store.SamplePG(r, pg.Span.PG)
	if err != nil {
		return spaceSample{}
	}
	return spaceSample{footprint.New(sample, code), pg.Stats, txns, now + time.Duration(sample.Cost)*sampleLifePerEntry}
}
