package auth

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/core/caps"
	"zeph/internal/text/shell"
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

	foreign []section // sections that only Ceph can use, such as [mgr.x] or a client with a Ceph key
}

// section holds the assignments under one heading. As in Ceph, repeated sections are merged, and the last assignment to
// a name wins.
type section struct {
	name  string
	lines []line
}

// Entry is one entity's section of a keyring.
type Entry struct {
	Name    string                  // such as client.app, or "mon." for the monitors
	Key     Key                     // the entity's key; zero in the monitors' section
	Signer  ClusterKey              // only in the monitors' section
	Cluster []ClusterPublic         // cluster public keys, used to authenticate monitors; two during a key rotation
	Ticket  []byte                  // ticket obtained by logging in; if empty, the entity uses its key to get tickets
	Caps    map[caps.Service]string // informational and not validated; the monitors hold the authoritative caps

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

// Check returns a descriptive error if the named entity's section has a key that cannot be used to authenticate. A
// missing section or key is not an error.
func (k *Keyring) Check(name string) error {
	next := "zeph auth get " + shell.Quote(name) + " prints a complete keyring"
	if name == MonName {
		next = "use the monitors' keyring that zeph-mon new-cluster wrote"
	}
	if slices.ContainsFunc(k.foreign, func(s section) bool { return s.name == name && s.hasCephKey() }) {
		return fmt.Errorf("[%s] has the key of a Ceph cluster, which Zeph cannot use (%s)", name, next)
	}
	if e, ok := k.Entry(name); ok && !e.Key.IsZero() && len(e.Cluster) == 0 {
		return fmt.Errorf(`[%s] has no line "cluster = …" with the public key that authenticates the monitors (%s)`, name, next)
	}
	return nil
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

// ParseKeyring parses the text of a keyring file. It accepts every keyring that ceph-authtool reads, but leaves the
// sections that only Ceph can use out of Entries.
func ParseKeyring(text []byte) (*Keyring, error) {
	sections, err := sectionsOf(text)
	if err != nil {
		return nil, err
	}
	k := new(Keyring)
	for _, s := range sections {
		if _, err := wire.ParseEntity(s.name); (err != nil && s.name != MonName) || s.hasCephKey() {
			k.foreign = append(k.foreign, *s)
			continue
		}
		e := Entry{Name: s.name}
		for _, l := range s.lines {
			if err := e.set(l.name, l.value); err != nil {
				return nil, fmt.Errorf("line %d: [%s]: %w", l.number, s.name, err)
			}
		}
		k.Entries = append(k.Entries, e)
	}
	return k, nil
}

// sectionName matches the section names that Ceph accepts.
var sectionName = regexp.MustCompile(`^(?:global$|(?:auth|client|mds|mgr|mon|osd)\.)`)

// sectionsOf returns the sections of a keyring file, in the order in which they first appear.
func sectionsOf(text []byte) ([]*section, error) {
	lines, _, err := splitKeyring(text)
	if err != nil {
		return nil, err
	}
	var all []*section
	byName, position := make(map[string]*section), make(map[[2]string]int)
	for _, l := range lines {
		switch s := byName[l.section]; {
		case l.kind == invalidLine, l.kind == headingLine && !sectionName.MatchString(l.section):
			return nil, fmt.Errorf("line %d: %w", l.number, errSyntax)
		case l.kind == headingLine && s == nil:
			byName[l.section] = &section{name: l.section}
			all = append(all, byName[l.section])
		case l.kind == assignmentLine:
			if i, ok := position[[2]string{s.name, l.name}]; ok {
				s.lines[i] = l
			} else {
				position[[2]string{s.name, l.name}], s.lines = len(s.lines), append(s.lines, l)
			}
		}
	}
	return all, nil
}

// hasCephKey reports whether the section's key is in Ceph's format: a type, a creation time, a length and the secret.
func (s *section) hasCephKey() bool {
	const header, types = 12, 3
	return slices.ContainsFunc(s.lines, func(l line) bool {
		b, err := base64.StdEncoding.DecodeString(l.value)
		return l.name == "key" && err == nil && len(b) >= header && binary.LittleEndian.Uint16(b) < types &&
			int(binary.LittleEndian.Uint16(b[header-2:])) == len(b)-header && len(b) != 64 // Zeph's keys have 64 bytes
	})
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
		for _, text := range fields(value, blanks+",") {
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
		if e.Caps == nil {
			e.Caps = make(map[caps.Service]string)
		}
		e.Caps[caps.Service(strings.TrimPrefix(name, "caps "))] = value
	case "auth cluster required", "auth service required":
		if e.Name != MonName {
			return fmt.Errorf("only the section [%s] has settings", MonName)
		}
		if value != "none" && value != "cephx" {
			return fmt.Errorf("%s: expected none or cephx", strings.ReplaceAll(name, " ", "_"))
		}
		if e.Settings == nil {
			e.Settings = make(map[string]string)
		}
		e.Settings[strings.ReplaceAll(name, " ", "_")] = value
	case "auid", "pending key": // only Ceph uses these fields
	default:
		if !strings.HasPrefix(name, "caps ") { // caps for Ceph's other daemons are ignored
			// Do not echo the line, which may contain a secret.
			err = errors.New("unknown line; expected key = …, cluster = …, caps mon = … or caps osd = …")
		}
	}
	return err
}

func quote(v string) string { return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v) + `"` }

// Encode returns the text of the keyring file. It contains secrets. To keep a file's comments, use UpdateKeyring.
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
	for _, s := range k.foreign {
		fmt.Fprintf(&b, "[%s]\n", s.name)
		for _, l := range s.lines {
			fmt.Fprintf(&b, "\t%s = %s\n", l.name, quote(l.value))
		}
	}
	return b.Bytes()
}
