package mondaemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"zeph/internal/disk/durable"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
)

// identity names the monitor that a data directory belongs to. A monitor that has lost its directory is a different
// member, even if it has the same name (protocol 14.6). The identity is stored in the file "monitor":
//
//	zeph-mon
//	format 1
//	fsid 5b0c3c1e-…
//	name a
//	store 6f1d2b3a-…
//	replaces 0c4be1d2-…
//	joins yes
//
// The last two lines of the identity file are present only if the monitor's directory was lost and recreated.
type identity struct {
	fsid     osdmap.UUID
	name     string
	store    osdmap.UUID
	replaces osdmap.UUID // the lost store's id, as listed in the cluster file; zero if there is none
	joins    bool        // the monitor has not joined the cluster yet

	requires osdmap.Features // features required by the state that this monitor has applied
}

const (
	identityName = "monitor"
	format       = "1"

	// formatFeatures replaces the usual format value in the identity file once the cluster requires a feature, at which
	// point a "requires HEX" line is added as well. This keeps older releases from opening a log that they would
	// misread. The value includes upgrade advice because those releases quote it in their error message.
	formatFeatures = "2 (needs a newer zeph-mon)"
)

func (id identity) text() string {
	version := format
	if id.requires != 0 {
		version = formatFeatures
	}
	text := fmt.Sprintf("zeph-mon\nformat %s\nfsid %v\nname %s\nstore %v\n", version, id.fsid, id.name, id.store)
	if !id.replaces.IsZero() {
		text += fmt.Sprintf("replaces %v\n", id.replaces)
	}
	if id.joins {
		text += "joins yes\n"
	}
	if id.requires != 0 {
		text += fmt.Sprintf("requires %x\n", uint64(id.requires))
	}
	return text
}

func parseIdentity(text string) (id identity, err error) {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if len(lines) < 2 || lines[0] != "zeph-mon" {
		return id, errors.New("it does not belong to a monitor")
	}
	if f, ok := strings.CutPrefix(lines[1], "format "); !ok || (f != format && f != formatFeatures) {
		return id, fmt.Errorf("%.40q: this release supports format 1 and format 2", lines[1])
	}
	for _, line := range lines[2:] {
		key, value, _ := strings.Cut(line, " ")
		var wrong error
		switch key {
		case "fsid":
			id.fsid, wrong = osdmap.ParseUUID(value)
		case "store":
			id.store, wrong = osdmap.ParseUUID(value)
		case "name":
			id.name = value
		case "replaces":
			id.replaces, wrong = osdmap.ParseUUID(value)
		case "joins":
			id.joins = value == "yes"
		case "requires":
			id.requires, wrong = parseRequires(value)
		}
		err = errors.Join(err, wrong)
	}
	if err == nil && (id.fsid.IsZero() || id.store.IsZero() || id.name == "") {
		err = errors.New("the fsid, the store or the name is missing")
	}
	return id, err
}

func parseRequires(hex string) (osdmap.Features, error) {
	bits, err := strconv.ParseUint(hex, 16, 64)
	if unknown := osdmap.Features(bits) &^ osdmap.SupportedFeatures(); err == nil && unknown != 0 {
		err = fmt.Errorf("the cluster requires a feature of a later release (%v): upgrade zeph-mon", unknown)
	}
	return osdmap.Features(bits), err
}

func readIdentity(dir string) (identity, error) {
	file := filepath.Join(dir, identityName)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return identity{}, fmt.Errorf("directory %s: it contains no monitor data: zeph-mon mkfs creates it, and so does run --mkfs", dir)
	}
	if err != nil {
		return identity{}, err
	}
	id, err := parseIdentity(string(text))
	if err != nil {
		return id, fmt.Errorf("%s: %w", file, err)
	}
	return id, nil
}

// write writes the identity atomically. mkfs does this last, because a directory with an identity counts as complete.
func (id identity) write(dir string) error {
	return durable.WriteFile(filepath.Join(dir, identityName), []byte(id.text()), 0o640)
}

// check returns an error if the directory belongs to another monitor, cluster or store.
func (id identity) check(dir, name string, fsid, store osdmap.UUID) error {
	switch {
	case id.fsid != fsid:
		return fmt.Errorf("directory %s: it belongs to cluster %v, not %v", dir, id.fsid, fsid)
	case id.name != name:
		return fmt.Errorf("directory %s: it belongs to mon.%s, not mon.%s", dir, id.name, name)
	case !store.IsZero() && id.store != store && id.replaces != store:
		return fmt.Errorf("directory %s: its store is %v, but the cluster file has %v for mon.%s", dir, id.store, store, name)
	}
	return nil
}

// renew gives the data directory a new identity after the monitor has lost its previous directory, including the record
// of its Raft votes. The monitor becomes a new member that has never voted. The replicated log adopts this identity
// when the monitor starts.
func (s *settings) renew() (identity, error) {
	id, err := readIdentity(s.Data)
	if err != nil {
		return id, err
	}
	if id.replaces.IsZero() {
		id.replaces = id.store
	}
	id.store, id.joins = realtime.NewUUID(), true
	return id, id.write(s.Data)
}

// identityFile updates the identity of a running monitor. It is safe for concurrent use.
type identityFile struct {
	dir string
	mu  sync.Mutex
	id  identity // matches the contents of the file
}

// update applies edit to the identity, and rewrites the file if anything changed.
func (f *identityFile) update(edit func(*identity)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.id
	edit(&next)
	if next == f.id {
		return nil
	}
	if err := next.write(f.dir); err != nil {
		return err
	}
	f.id = next
	return nil
}
