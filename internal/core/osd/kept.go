package osd

import (
	"errors"
	"fmt"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// ReadKept reads the cluster's osdmaps and settings from an OSD's store. If they are corrupt, it describes the
// corruption in Kept.Damage instead of returning an error.
func ReadKept(r store.Reader) (*wire.Kept, error) {
	super, err := readSuper(r)
	if err != nil {
		return nil, err
	}
	k := &wire.Kept{FSID: super.FSID, OSD: super.ID, Store: super.Store, Newest: super.Newest}
	w, err := readHistory(r, &super)
	k.Base, k.Changes = w.base, w.changes
	if err != nil {
		k.Damage = err.Error()
	}
	row, err := readAll(r, settingsKey)
	if err == nil {
		k.Settings, err = parseSettings(row)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) && k.Damage == "" {
		k.Damage = fmt.Sprintf("read settings: %v", err)
	}
	return k, nil
}

var settingsKey = store.Key{Name: "settings"}

const settingsVersion = 1

func parseSettings(row []byte) (*wire.AllSettings, error) {
	if len(row) == 0 || row[0] != settingsVersion {
		return nil, errors.New("unknown version; they may come from a newer release")
	}
	s := new(wire.AllSettings)
	return s, wire.ParseBody(row[1:], s, false)
}
