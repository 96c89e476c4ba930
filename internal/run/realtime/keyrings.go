package realtime

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"zeph/internal/net/auth"
	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
)

// Keyrings lists the locations to search for entity keys.
type Keyrings struct {
	Ring *auth.Keyring // optional in-memory keys, which take precedence
	// Path is a keyring file, or a directory of keyring files. If it is empty, Find searches the keyrings next to the
	// cluster file and those written by "zeph login".
	Path string
	// Inline is the client key in the cluster file itself, if any. It is used unless Path is set.
	Inline *auth.Entry

	cluster string // path of the cluster file, if any
	fsid    osdmap.UUID
}

// KeyringVariable is the environment variable that selects a keyring file, or a directory of keyring files.
const KeyringVariable = "ZEPH_KEYRING"

// KeyringsFor returns the keyring locations for a cluster file: the path set in the environment, or else the keyring
// files next to the cluster file.
func KeyringsFor(clusterFile string, fsid osdmap.UUID) Keyrings {
	return Keyrings{Path: os.Getenv(KeyringVariable), cluster: clusterFile, fsid: fsid}
}

// KeyringOf returns the path of an entity's keyring file for the given cluster file, such as zeph.client.app.keyring
// next to zeph.yaml.
func KeyringOf(clusterFile, name string) string {
	cluster := strings.TrimSuffix(clusterFile, filepath.Ext(clusterFile))
	return cluster + "." + strings.TrimSuffix(name, ".") + ".keyring"
}

// LoginKeyring returns the path of the keyring file that "zeph login" writes for the given entity. It returns "" if the
// user has no runtime directory. On macOS and Windows, which never have one, the user's cache directory stands in.
func LoginKeyring(fsid osdmap.UUID, name string) string {
	dir := os.Getenv("XDG_RUNTIME_DIR")
	if dir == "" && (runtime.GOOS == "darwin" || runtime.GOOS == "windows") {
		dir, _ = os.UserCacheDir() // empty if there is none
	}
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "zeph", fsid.String()+"."+name+".keyring")
}

// NoKeyError is returned by Find if no keyring contains the entity.
type NoKeyError struct {
	Name  string
	Tried []error // why each file could not be used
}

// Error names the entity and each file that was tried.
func (e *NoKeyError) Error() string {
	if len(e.Tried) == 0 {
		return fmt.Sprintf("there is no key for %s", e.Name)
	}
	return fmt.Sprintf("there is no key for %s: %s", e.Name, joinErrors(e.Tried))
}

// Unwrap returns the per-file errors.
func (e *NoKeyError) Unwrap() []error { return e.Tried }

func joinErrors(errs []error) string {
	texts := make([]string, len(errs))
	for i, err := range errs {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "; ")
}

// Find returns an entity's section from the first keyring that has it. If no keyring has it, the error is a
// *NoKeyError. A different error is returned if a keyring cannot be parsed or the key belongs to a Ceph cluster.
func (k *Keyrings) Find(name string) (*auth.Entry, error) { return k.find(name, false) }

// FindComplete is like Find, but also rejects a section that is missing a line needed to authenticate.
func (k *Keyrings) FindComplete(name string) (*auth.Entry, error) { return k.find(name, true) }

func (k *Keyrings) find(name string, complete bool) (*auth.Entry, error) {
	if k.Ring != nil {
		if e, ok := k.Ring.Entry(name); ok {
			return e, nil
		}
	}
	if e := k.inline(); e != nil && e.Name == name {
		return e, nil
	}
	missing := &NoKeyError{Name: name}
	files := k.Files(name)
	for i := 0; i < len(files); i++ {
		ring, err := auth.ReadKeyring(files[i])
		if path := (*fs.PathError)(nil); errors.As(err, &path) {
			missing.Tried = append(missing.Tried, fmt.Errorf("%s: %w", files[i], path.Err))
			continue
		}
		if err != nil {
			return nil, err
		}
		e, ok := ring.Entry(name)
		if err := ring.Check(name); err != nil && (complete || !ok) {
			return nil, fmt.Errorf("keyring %s: %w", files[i], err)
		}
		if ok && (!e.Key.IsZero() || !e.Signer.IsZero()) {
			return e, nil
		}
		if !ok {
			missing.Tried = append(missing.Tried, fmt.Errorf("%s: it has no section [%s]", files[i], name))
			continue
		}
		why := fmt.Errorf("%s: %s has no key, so log in first: zeph login %s", files[i], name, shell.Quote(name))
		if len(e.Cluster) == 0 { // no cluster public keys either, so the section is not meant for "zeph login"
			why = fmt.Errorf(`%s: [%s] has no line "key = …"`, files[i], name)
		}
		missing.Tried = append(missing.Tried, why)
		if login := LoginKeyring(k.fsid, name); login != "" && !slices.Contains(files, login) {
			files = append(files, login)
		}
	}
	return nil, missing
}

// inline returns the key in the cluster file, or nil if there is none or the user has selected a keyring.
func (k *Keyrings) inline() *auth.Entry {
	if k.Path != "" {
		return nil
	}
	return k.Inline
}

// ClusterKeys returns the public keys that an entity uses to authenticate the monitors. They come from the entity's
// keyring section, which need not contain the entity's own key. If there is no such section, ClusterKeys falls back to
// client.admin's section, which belongs to the same cluster and so lists the same public keys.
func (k *Keyrings) ClusterKeys(name string) ([]auth.ClusterPublic, error) {
	var first error
	for _, entity := range []string{name, auth.AdminName} {
		for _, file := range k.Files(entity) {
			ring, err := auth.ReadKeyring(file)
			if err != nil {
				first = cmp.Or(first, err)
				continue
			}
			if e, ok := ring.Entry(entity); ok && len(e.Cluster) > 0 {
				return e.Cluster, nil
			}
			first = cmp.Or(first, fmt.Errorf("%s: it has no section [%s] with a \"cluster = …\" line", file, entity))
		}
	}
	if e := k.inline(); e != nil {
		return e.Cluster, nil
	}
	return nil, fmt.Errorf("the public key of the cluster is not known: select the keyring file that zeph auth get %s prints (%w)", shell.Quote(name), first)
}

// OnlyClient returns the name, without the "client." prefix, of the sole client in the user's selected keyring file or,
// if none is selected, in the cluster file. It returns "" unless there is exactly one such client.
func (k *Keyrings) OnlyClient() string {
	if e := k.inline(); e != nil {
		return strings.TrimPrefix(e.Name, "client.")
	}
	if k.Path == "" {
		return ""
	}
	ring, err := auth.ReadKeyring(k.Path)
	if err != nil || len(ring.Entries) != 1 {
		return ""
	}
	name, ok := strings.CutPrefix(ring.Entries[0].Name, "client.")
	if !ok {
		return ""
	}
	return name
}

// NameOr returns the client name that a cluster's tools should use: "admin" if client.admin has a key, and otherwise
// the given name.
func (k *Keyrings) NameOr(name string) string {
	if _, err := k.Find(auth.AdminName); err != nil {
		return name
	}
	return strings.TrimPrefix(auth.AdminName, "client.")
}

// Files returns the candidate keyring files for an entity, whether or not they exist.
func (k *Keyrings) Files(name string) []string {
	if k.Path != "" {
		if info, err := os.Stat(k.Path); err != nil || !info.IsDir() {
			return []string{k.Path}
		}
		files := []string{filepath.Join(k.Path, strings.TrimSuffix(name, ".")+".keyring")}
		if k.cluster != "" {
			files = slices.Insert(files, 0, KeyringOf(filepath.Join(k.Path, filepath.Base(k.cluster)), name))
		}
		return files
	}
	var files []string
	if k.cluster != "" {
		files = append(files, KeyringOf(k.cluster, name))
	}
	return slices.DeleteFunc(append(files, LoginKeyring(k.fsid, name)), func(f string) bool { return f == "" })
}
