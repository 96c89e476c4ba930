package osd

import (
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core/bitrev"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An OSD stores its own data as objects in pool 0 of its store:
//
//	super        its identity, its recent gids, and which osdmaps it has
//	map  N       the oldest osdmap, in full; N is its epoch
//	change N     the change from epoch N-1 to N, for each later epoch
//	gaps         what it knows about the epochs that it has skipped, see pg.Gaps
//	settings     all settings of the cluster, for all daemons; only for zeph-mon recover, see wire.Kept
//
// The objects that hold osdmap changes have key hashes chosen so that the store lists them in epoch order.

// superblock identifies the OSD that a store belongs to.
type superblock struct {
	FSID   osdmap.UUID  `cbor:"1,keyasint"`
	ID     osdmap.OSDID `cbor:"2,keyasint"`
	Store  osdmap.UUID  `cbor:"3,keyasint"`           // identifies the store
	GIDs   []wire.GID   `cbor:"4,keyasint,omitempty"` // last gid seen in an osdmap, and all gids picked since
	Base   osdmap.Epoch `cbor:"5,keyasint,omitzero"`  // epoch of the oldest stored osdmap, which is stored in full
	Newest osdmap.Epoch `cbor:"6,keyasint,omitzero"`  // epoch of the newest stored osdmap

	Requires osdmap.Features `cbor:"7,keyasint,omitzero"` // client features that the newest osdmap requires
}

var superKey = store.Key{Name: "super"}

func wholeKey(e osdmap.Epoch) store.Key  { return epochKey("map", e) }
func changeKey(e osdmap.Epoch) store.Key { return epochKey("change", e) }

func epochKey(kind string, e osdmap.Epoch) store.Key {
	return store.Key{Hash: bitrev.Uint32(uint32(e)), Namespace: kind, Name: fmt.Sprint(e)}
}

// Mkfs returns the transaction that prepares an empty store for an OSD. It must be durable before the OSD starts.
func Mkfs(fsid osdmap.UUID, id osdmap.OSDID, uuid osdmap.UUID) *store.Txn {
	t := new(store.Txn)
	(&superblock{FSID: fsid, ID: id, Store: uuid}).put(t)
	return t
}

// AdoptIncarnation returns a transaction that adds the OSD's gid from the given osdmap to the store's superblock. A
// store that has lost its newest transactions may have no record of that gid, in which case the monitors would reject
// the store as an old copy (protocol 1.3).
func AdoptIncarnation(r store.Reader, m *osdmap.Map) (*store.Txn, error) {
	s, err := readSuper(r)
	if err != nil {
		return nil, err
	}
	t := new(store.Txn)
	if o, ok := m.OSD(s.ID); ok && o.Store == s.Store && o.GID != 0 && !slices.Contains(s.GIDs, wire.GID(o.GID)) {
		s.GIDs = append(s.GIDs, wire.GID(o.GID))
		s.put(t)
	}
	return t, nil
}

// Superblock format versions. Version 2 is written when the osdmap requires features. Its only purpose is to make older
// releases reject the store as too new, instead of reporting its osdmaps as malformed.
const (
	superVersion         = 1
	superVersionFeatures = 2 // used when Requires is set
)

func (s *superblock) put(t *store.Txn) {
	version := byte(superVersion)
	if s.Requires != 0 {
		version = superVersionFeatures
	}
	t.WriteFull(superKey, wire.AppendBody([]byte{version}, s))
}

// putBytes writes an object of any size, using several operations because each is limited to store.MaxWrite.
func putBytes(t *store.Txn, k store.Key, b []byte) {
	first := min(len(b), store.MaxWrite)
	t.WriteFull(k, b[:first])
	for off := first; off < len(b); off += store.MaxWrite {
		t.Write(k, uint64(off), b[off:min(off+store.MaxWrite, len(b))])
	}
}

func readSuper(r store.Reader) (superblock, error) {
	b, err := readAll(r, superKey)
	if errors.Is(err, store.ErrNotFound) {
		return superblock{}, errors.New("the store belongs to no OSD: run mkfs")
	}
	if err != nil {
		return superblock{}, fmt.Errorf("read superblock: %w", err)
	}
	if len(b) == 0 || (b[0] != superVersion && b[0] != superVersionFeatures) {
		return superblock{}, errors.New("superblock: unknown version; it may come from a newer release")
	}
	var s superblock
	if err := wire.ParseBody(b[1:], &s, true); err != nil {
		return superblock{}, fmt.Errorf("superblock: %w", err)
	}
	if unknown := s.Requires &^ osdmap.SupportedFeatures(); unknown != 0 {
		return superblock{}, fmt.Errorf("the store requires a feature of a later release (%v): upgrade zeph-osd", unknown)
	}
	return s, nil
}

// readAll reads an object of any size.
func readAll(r store.Reader, k store.Key) ([]byte, error) {
	var b []byte
	for {
		var info store.Info
		var err error
		if b, info, err = r.Read(b, k, uint64(len(b)), store.MaxWrite); err != nil {
			return nil, err
		}
		if uint64(len(b)) >= info.Size {
			return b, nil
		}
	}
}

// written is an osdmap history in its stored encoding.
type written struct {
	base    []byte // nil if no map is stored
	changes [][]byte
}

// readHistory reads the stored osdmaps in the epoch range that a superblock records.
func readHistory(r store.Reader, s *superblock) (w written, err error) {
	if s.Newest == 0 {
		return w, nil
	}
	if w.base, err = readAll(r, wholeKey(s.Base)); err != nil {
		return w, fmt.Errorf("read map %d: %w", s.Base, err)
	}
	for e := s.Base + 1; e <= s.Newest; e++ {
		b, err := readAll(r, changeKey(e))
		if err != nil {
			return w, fmt.Errorf("read change %d: %w", e, err)
		}
		w.changes = append(w.changes, b)
	}
	return w, nil
}

// decode returns the stored history. If no map is stored, the history contains only the empty map of epoch 0.
func (w *written) decode(a *placement.Atlas, fsid osdmap.UUID) (*mapsync.History, error) {
	if w.base == nil {
		return mapsync.NewHistory(a, osdmap.New(fsid, 0)), nil
	}
	return mapsync.DecodeHistory(a, w.base, w.changes)
}
