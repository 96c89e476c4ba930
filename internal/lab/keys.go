package lab

import (
	"errors"
	"io/fs"
	"path/filepath"

	"zeph/internal/core/caps"
	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
)

// writeKeys generates a new lab's keys and writes them next to the cluster file and into the OSDs' directories. The
// monitors' initial keyring includes the OSDs' keys, so the OSDs need not register them. If an earlier Up was
// interrupted, writeKeys creates only the missing files.
func (u *startup) writeKeys() error {
	if !u.s.Keys || u.s.Complete {
		return nil
	}
	file := realtime.KeyringOf(u.l.ClusterFile(), auth.MonName)
	ring, err := auth.ReadKeyring(file)
	if errors.Is(err, fs.ErrNotExist) {
		ring = u.newKeyring()
		err = durable.WriteFile(file, ring.Encode(), 0o600)
	}
	if err != nil {
		return err
	}
	for _, d := range u.s.daemonsOf(OSD) {
		e, ok := ring.Entry(d.Name)
		if !ok || d.hasStore() {
			continue
		}
		own := auth.Keyring{Entries: []auth.Entry{*e}}
		err := errors.Join(durable.MkdirPrivate(d.Folder), durable.WriteFile(filepath.Join(d.Folder, "keyring"), own.Encode(), 0o600))
		if err != nil {
			return err
		}
	}
	rest := realtime.NewKeys{Cluster: u.l.ClusterFile(), Keep: true}
	_, err = rest.Write()
	return err
}

// newKeyring returns the monitor keyring for a new lab.
func (u *startup) newKeyring() *auth.Keyring {
	var settings map[string]string
	if u.opts.Auth {
		settings = realtime.StrictSettings()
	}
	ring := auth.FirstKeys(settings)
	for _, d := range u.s.daemonsOf(OSD) {
		ring.Entries = append(ring.Entries, auth.Entry{
			Name: d.Name, Key: auth.NewKey(), Cluster: []auth.ClusterPublic{ring.Entries[0].Signer.Public()},
			Caps: map[caps.Service]string{caps.Mon: "profile " + caps.ProfileOSD, caps.OSD: caps.Admin().String()},
		})
	}
	return ring
}
