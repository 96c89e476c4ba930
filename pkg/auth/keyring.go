package auth

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"zeph/pkg/caps"
	"zeph/pkg/mapfile"
	"zeph/pkg/wire"
)

// Keyring is the content of a keyring file, which holds the keys of one or more entities.
//
//	[client.app]
//		key = mG0x…
//		cluster = 4YtA…
//		caps mon = "allow r"
//		caps osd = "allow rw pool=app"
type Keyring struct {
	Entries []Entry
}

// Entry is one entity's section of a keyring.
type Entry struct {
	Name    string                  // such as client.app, or "mon." for the monitors
	Key     Key                     // the entity's key; zero in the monitors' section
	Signer  ClusterKey              // only in the monitors' section
	Cluster []ClusterPublic         // cluster public keys, used to authenticate monitors; two during a key rotation
	Ticket  []byte                  // from a login; if empty, the entity uses its key to get tickets
	Caps    map[caps.Service]string // informational; the monitors hold the authoritative caps

	Settings map[string]string // monitors' section only: initial settings such as auth_cluster_required
}

// MonName is the name of the section with the cluster key.
const MonName = "mon."

// maxKeyring is the maximum size of a keyring file in bytes.
const maxKeyring = 1 << 20

// Entry returns an entity's section.
func (k *Keyring) Entry(name string) (*Entry, bool) {
	for i := range k.Entries {
		if k.Entries[i].Name == name {
			return &k.Entries[i], true
		}
	}
	return nil, false
}

// ReadKeyring reads and parses a keyring file.
func ReadKeyring(path string) (*Keyring, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && (info.IsDir() || info.Size() > maxKeyring) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("not a keyring: expected a file of at most %d KiB", maxKeyring>>10)}
	}
	text := new(bytes.Buffer)
	if _, err := text.ReadFrom(f); err != nil {
		return nil, err
	}
	k, err := ParseKeyring(text.Bytes())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return k, nil
}

// ParseKeyring parses the text of a keyring file, accepting the text encodings that editors and shells produce.
func ParseKeyring(text []byte) (*Keyring, error) {
	if len(text) > maxKeyring {
		return nil, fmt.Errorf("not a keyring: larger than %d KiB", maxKeyring>>10)
	}
	text, err := mapfile.Text(text)
	if err != nil || !utf8.Valid(text) {
		return nil, errors.New("not a keyring: expected text in UTF-8")
	}
	k, seen := new(Keyring), make(map[[2]string]string)
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		if err := k.addLine(line, seen); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return k, nil
}

// addLine parses a line. seen holds the values of the earlier lines, by section and name.
func (k *Keyring) addLine(line string, seen map[[2]string]string) error {
	if name, ok := strings.CutPrefix(line, "["); ok {
		name, ok = strings.CutSuffix(name, "]")
		name = strings.TrimSpace(name)
		if _, err := wire.ParseEntity(name); !ok || err != nil && name != MonName {
			return fmt.Errorf("%.80q: expected a section such as [client.app]", line)
		}
		if _, twice := k.Entry(name); twice {
			return fmt.Errorf("a second section [%s]", name)
		}
		k.Entries = append(k.Entries, Entry{Name: name})
		return nil
	}
	name, value, ok := strings.Cut(line, "=")
	if !ok || len(k.Entries) == 0 {
		// Do not echo the line, which may contain a secret.
		return errors.New("expected a section such as [client.app], then lines such as key = …")
	}
	name = strings.Join(strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune(" \t_", r) }), " ")
	e, value := &k.Entries[len(k.Entries)-1], unquote(strings.TrimSpace(value))
	if err := e.set(name, value); err != nil {
		return err
	}
	id := [2]string{e.Name, name}
	if old, twice := seen[id]; twice && old != value {
		return fmt.Errorf("[%s]: %s is given twice, with different values; remove the outdated line", e.Name, name)
	}
	seen[id] = value
	return nil
}

func (e *Entry) set(name, value string) (err error) {
	switch name {
	case "key":
		if e.Name == MonName {
			e.Signer, err = ParseClusterKey(value)
		} else {
			e.Key, err = ParseKey(value)
		}
	case "cluster":
		e.Cluster = nil
		for _, text := range strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" \t,", r) }) {
			p, err := ParseClusterPublic(text)
			if err != nil {
				return err
			}
			e.Cluster = append(e.Cluster, p)
		}
	case "ticket":
		if e.Ticket, err = base64.StdEncoding.DecodeString(value); err != nil {
			err = errors.New("ticket: expected base64")
		}
	case "caps mon", "caps osd":
		service := caps.Service(strings.TrimPrefix(name, "caps "))
		if e.Caps == nil {
			e.Caps = make(map[caps.Service]string)
		}
		_, err = caps.Parse(service, value)
		e.Caps[service] = value
	case "auth cluster required", "auth service required":
		if e.Name != MonName {
			return fmt.Errorf("[%s]: only the section [%s] has settings", e.Name, MonName)
		}
		if value != "none" && value != "cephx" {
			return fmt.Errorf("[%s]: %s: expected none or cephx", e.Name, strings.ReplaceAll(name, " ", "_"))
		}
		if e.Settings == nil {
			e.Settings = make(map[string]string)
		}
		e.Settings[strings.ReplaceAll(name, " ", "_")] = value
	case "caps mds", "caps mgr", "auid": // accepted for compatibility with Ceph's files, but ignored
	default:
		// Do not echo the line, which may contain a secret.
		err = errors.New("unknown line; expected key = …, cluster = …, caps mon = … or caps osd = …")
	}
	if err != nil {
		return fmt.Errorf("[%s]: %w", e.Name, err)
	}
	return nil
}

// unquote removes the quotes around a value and unescapes its content.
func unquote(v string) string {
	if len(v) < 2 || v[0] != '"' || v[len(v)-1] != '"' {
		return v
	}
	return strings.NewReplacer(`\\`, `\`, `\"`, `"`).Replace(v[1 : len(v)-1])
}

func quote(v string) string { return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v) + `"` }

// Encode returns the text of the keyring file. It contains secrets.
func (k *Keyring) Encode() []byte {
	var b bytes.Buffer
	for i := range k.Entries {
		e := &k.Entries[i]
		fmt.Fprintf(&b, "[%s]\n", e.Name)
		switch {
		case !e.Signer.IsZero():
			fmt.Fprintf(&b, "\tkey = %s\n", e.Signer.Text())
		case !e.Key.IsZero():
			fmt.Fprintf(&b, "\tkey = %s\n", e.Key.Text())
		}
		if len(e.Cluster) > 0 {
			texts := make([]string, len(e.Cluster))
			for i, p := range e.Cluster {
				texts[i] = p.String()
			}
			fmt.Fprintf(&b, "\tcluster = %s\n", strings.Join(texts, " "))
		}
		if len(e.Ticket) > 0 {
			fmt.Fprintf(&b, "\tticket = %s\n", base64.StdEncoding.EncodeToString(e.Ticket))
		}
		for _, s := range []caps.Service{caps.Mon, caps.OSD} {
			if text, ok := e.Caps[s]; ok {
				fmt.Fprintf(&b, "\tcaps %s = %s\n", s, quote(text))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(e.Settings)) {
			fmt.Fprintf(&b, "\t%s = %s\n", name, e.Settings[name])
		}
	}
	return b.Bytes()
}
