package mon

import (
	"fmt"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// snapshot is the encoded form of a State. Equal states have equal encodings.
type snapshot struct {
	Version       uint64           `cbor:"1,keyasint"`
	Time          osdmap.UnixMilli `cbor:"2,keyasint"`
	Base          []byte           `cbor:"3,keyasint,omitempty"` // the oldest map; empty before the cluster is created
	Changes       [][]byte         `cbor:"4,keyasint,omitempty"` // all changes after Base
	FirstLine     uint64           `cbor:"5,keyasint"`
	Lines         []wireLine       `cbor:"6,keyasint,omitempty"`
	FirstAnswer   uint64           `cbor:"7,keyasint"`
	Answers       []answer         `cbor:"8,keyasint,omitempty"`
	ConfigVersion uint64           `cbor:"9,keyasint"`
	Config        []configEdit     `cbor:"10,keyasint,omitempty"`
	Mons          []Mon            `cbor:"11,keyasint,omitempty"`
	MonsVersion   uint64           `cbor:"12,keyasint,omitzero"`
	Excluded      []string         `cbor:"13,keyasint,omitempty"`
	Auth          *authDB          `cbor:"14,keyasint,omitempty"`
	Records       [][]byte         `cbor:"15,keyasint,omitempty"` // hash-chained cluster log lines, which follow Lines
	Head          []byte           `cbor:"16,keyasint,omitempty"` // chain hash of the first element of Records

	// Trimmed holds the creation times of the maps just before Base, each as the difference from its predecessor.
	// Releases up to 0.4 drop it.
	Trimmed []osdmap.UnixMilli `cbor:"17,keyasint,omitempty"`
	// Digests holds the digests of consecutive maps, ending with the newest. Releases up to 0.7 drop it.
	Digests []uint64 `cbor:"18,keyasint,omitempty"`
}

// Encode encodes a state.
func (machine) Encode(s core.State) ([]byte, error) {
	st := s.(*State)
	snap := snapshot{
		Version: st.version, Time: st.time, Changes: st.changes.slice(),
		FirstLine: st.lines.start, Lines: st.plainLines(), FirstAnswer: st.answers.start, Answers: st.answers.slice(),
		ConfigVersion: st.configVersion, Config: st.config, Mons: st.mons, MonsVersion: st.monsVersion,
		Excluded: st.excluded, Auth: st.auth, Records: st.records.slice(), Trimmed: st.trimmed.slice(),
		Digests: st.digests.slice(),
	}
	for i := len(snap.Trimmed) - 1; i > 0; i-- {
		snap.Trimmed[i] -= snap.Trimmed[i-1]
	}
	if first, ok := st.lines.at(st.records.start); ok {
		snap.Head = first.Head
	}
	if st.base != nil {
		var err error
		if snap.Base, err = st.base.Encode(); err != nil {
			return nil, fmt.Errorf("mon: encode the map of epoch %d: %w", st.base.Epoch(), err)
		}
	}
	return encMode.Marshal(&snap)
}

// Decode decodes the output of Encode.
func (machine) Decode(b []byte) (core.State, error) {
	var snap snapshot
	if err := decMode.Unmarshal(b, &snap); err != nil {
		return nil, fmt.Errorf("mon: decode a state: %w", err)
	}
	st := &State{
		version: snap.Version, time: snap.Time, changes: listOf(0, snap.Changes),
		lines: listOf(snap.FirstLine, snap.Lines), answers: listOf(snap.FirstAnswer, snap.Answers),
		configVersion: snap.ConfigVersion, config: snap.Config, mons: snap.Mons, monsVersion: snap.MonsVersion,
		excluded: snap.Excluded, auth: snap.Auth.parse(),
	}
	if err := st.restoreRecords(snap.Head, snap.Records); err != nil {
		return nil, err
	}
	if len(snap.Base) == 0 {
		return st, nil
	}
	if err := st.restoreMaps(snap.Base, snap.Trimmed); err != nil {
		return nil, err
	}
	return st, st.restoreDigests(snap.Digests)
}

// plainLines returns the cluster log lines that are not part of the hash chain.
func (s *State) plainLines() []wireLine {
	all := s.lines.slice()
	return all[:len(all)-s.records.n]
}

func (s *State) restoreMaps(base []byte, trimmed []osdmap.UnixMilli) error {
	m, err := osdmap.DecodeMap(base)
	if err != nil {
		return fmt.Errorf("mon: decode a state: %w", err)
	}
	if len(trimmed) > int(m.Epoch()) {
		return fmt.Errorf("mon: decode a state: %d maps cannot precede epoch %d", len(trimmed), m.Epoch())
	}
	for i := 1; i < len(trimmed); i++ {
		trimmed[i] += trimmed[i-1]
	}
	s.trimmed = listOf(uint64(m.Epoch())-uint64(len(trimmed)), trimmed)
	s.base, s.m, s.changes.start = m, m, uint64(m.Epoch())+1
	for _, b := range s.changes.slice() {
		c, err := osdmap.DecodeChange(b)
		if err != nil {
			return fmt.Errorf("mon: decode a state: %w", err)
		}
		if s.m, err = s.m.Apply(c); err != nil {
			return fmt.Errorf("mon: decode a state: %w", err)
		}
	}
	return nil
}

// restoreDigests adopts a snapshot's digests, or computes them if an older release wrote the snapshot.
func (s *State) restoreDigests(digests []uint64) error {
	n, end := uint64(len(digests)), uint64(s.Epoch())+1
	switch {
	case n == 0:
		s.digests = s.computeDigests(nil)
	case n > end || end-n > uint64(s.base.Epoch()):
		return fmt.Errorf("mon: decode a state: %d digests do not fit epochs %d to %d", n, s.base.Epoch(), s.Epoch())
	default:
		s.digests = listOf(end-n, digests)
	}
	return nil
}
