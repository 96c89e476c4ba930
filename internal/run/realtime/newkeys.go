package realtime

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
)

// NewKeys describes the keyring files of a new cluster. The monitors' keyring contains all keys, so the other files can
// be derived from it.
type NewKeys struct {
	Cluster string // path of the cluster file; keyring file names are derived from it
	// Dir is the directory for the keyrings of the monitors and of client.admin. It defaults to the cluster file's
	// directory.
	Dir      string
	Settings map[string]string // initial values of auth_cluster_required and auth_service_required
	Keep     bool              // tolerate existing files, so that an interrupted Write can be completed
}

// KeyNames lists the keyring sections for which Write creates files.
var KeyNames = []string{auth.MonName, auth.AdminName, auth.BootstrapName}

// Files returns the paths of the keyring files, keyed by the names in KeyNames.
func (n *NewKeys) Files() map[string]string {
	dir := cmp.Or(n.Dir, filepath.Dir(n.Cluster))
	secret := filepath.Join(dir, filepath.Base(n.Cluster))
	return map[string]string{
		auth.MonName:       KeyringOf(secret, auth.MonName),
		auth.AdminName:     KeyringOf(secret, auth.AdminName),
		auth.BootstrapName: KeyringOf(n.Cluster, auth.BootstrapName), // the only key that OSD hosts may hold
	}
}

// Write generates the keys and writes the files, which only their owner can read. It never changes an existing file. It
// returns the number of files written.
func (n *NewKeys) Write() (made int, err error) {
	files := n.Files()
	if !n.Keep {
		for _, name := range KeyNames {
			if _, err := os.Lstat(files[name]); err == nil {
				return 0, fmt.Errorf("keyring %s: %w", files[name], fs.ErrExist)
			}
		}
	}
	ring := auth.FirstKeys(n.Settings)
	switch err := create(files[auth.MonName], ring.Encode()); {
	case err == nil:
		made++
	case n.Keep && errors.Is(err, fs.ErrExist):
		if ring, err = auth.ReadKeyring(files[auth.MonName]); err != nil {
			return made, err
		}
	default:
		return made, err
	}
	for _, name := range KeyNames[1:] {
		entry, ok := ring.Entry(name)
		if !ok {
			continue // a handwritten monitor keyring may not have this section
		}
		one := auth.Keyring{Entries: []auth.Entry{*entry}}
		err := create(files[name], one.Encode())
		if err == nil {
			made++
		} else if !n.Keep || !errors.Is(err, fs.ErrExist) {
			return made, err
		}
	}
	return made, nil
}

func create(path string, text []byte) error {
	err := durable.Create(path, text, 0o600)
	if link := (*os.LinkError)(nil); errors.As(err, &link) {
		err = link.Err // unwrap, because LinkError names a temporary file that would confuse users
	}
	if path2 := (*fs.PathError)(nil); errors.As(err, &path2) {
		err = path2.Err
	}
	if err != nil {
		return fmt.Errorf("keyring %s: %w", path, err)
	}
	return nil
}
