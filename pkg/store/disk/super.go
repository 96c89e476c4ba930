package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/disk/durable"
	"zeph/pkg/osdmap"
)

// Errors for a directory that cannot be opened. They are wrapped with the directory's path and details.
var (
	ErrNoStore = errors.New("no store") // create one with Mkfs
	// returned by Mkfs, which leaves the existing store untouched
	ErrExists      = errors.New("a store exists already")
	ErrInUse       = errors.New("directory is in use")       // another process has it open
	ErrOtherFormat = errors.New("unknown format")            // written by another release
	ErrOtherStore  = errors.New("belongs to another store")  // wrong cluster, OSD or disk
	ErrBadSuper    = errors.New("the super file is corrupt") // the file's content is not trusted
)

const (
	superName = "super"
	lockName  = "lock"
	dbName    = "kv.db"
	fileMode  = 0o640 // keeps other local users from bypassing the cluster's access control
)

// text returns the content of a new store's super file, such as
//
//	zeph-store
//	format 2
//	fsid 5b0c3c1e-…
//	osd 3
//	uuid 6f1d2b3a-…
//	hash 9f86d081884c7d65
//
// The hash covers everything before its line.
func (id Identity) text() string { return id.textIn(format) }

// textIn is like text, but for a store in the given format.
func (id Identity) textIn(format int) string {
	s := fmt.Sprintf("zeph-store\nformat %d\nfsid %v\nosd %d\nuuid %v\n", format, id.FSID, int32(id.OSD), id.Store)
	return s + superHash(s)
}

func superHash(s string) string { return fmt.Sprintf("hash %016x\n", xxhash.Sum64String(s)) }

// parseSuper parses a super file, as written by Identity.text. It checks the format version first, because the rest of
// the file may differ between versions.
func parseSuper(s string) (id Identity, format int, err error) {
	lines := strings.SplitN(s, "\n", 3)
	if len(lines) < 3 || lines[0] != "zeph-store" {
		return id, 0, fmt.Errorf("its first line is wrong: %w", ErrBadSuper)
	}
	f, ok := strings.CutPrefix(lines[1], "format ")
	format, _ = strconv.Atoi(f)
	if !ok {
		return id, 0, fmt.Errorf("the format is missing: %w", ErrBadSuper)
	} else if f != strconv.Itoa(format) || format < oldFormat || format > cloneFormat {
		return id, 0, fmt.Errorf("format %.20q, this release supports 1 and 2, plus 3 for shards and 4 for clones: %w", f, ErrOtherFormat)
	}
	at := strings.LastIndex(s, "hash ")
	if at < 0 || s[at:] != superHash(s[:at]) {
		return id, 0, fmt.Errorf("its hash does not match: %w", ErrBadSuper)
	}
	id, err = parseIdentity(lines[2])
	return id, format, err
}

func parseIdentity(s string) (id Identity, err error) {
	for line := range strings.Lines(s) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		var wrong error
		switch key {
		case "fsid":
			id.FSID, wrong = osdmap.ParseUUID(value)
		case "uuid":
			id.Store, wrong = osdmap.ParseUUID(value)
		case "osd":
			var n int64
			n, wrong = strconv.ParseInt(value, 10, 32)
			id.OSD = osdmap.OSDID(n)
		}
		if wrong != nil {
			return Identity{}, fmt.Errorf("%w: %w", wrong, ErrBadSuper)
		}
	}
	return id, nil
}

// ReadSuper returns the identity of the store in a directory without opening the store.
func ReadSuper(dir string) (Identity, error) {
	id, _, err := readSuper(dir)
	return id, err
}

func readSuper(dir string) (id Identity, format int, err error) {
	text, err := os.ReadFile(filepath.Join(dir, superName))
	if errors.Is(err, fs.ErrNotExist) {
		return id, 0, fmt.Errorf("directory %s: %w", dir, ErrNoStore)
	}
	if err != nil {
		return id, 0, err
	}
	if id, format, err = parseSuper(string(text)); err != nil {
		return Identity{}, 0, fmt.Errorf("directory %s: super file: %w", dir, err)
	}
	return id, format, nil
}

func writeSuper(dir string, id Identity, format int) error {
	return durable.WriteFile(filepath.Join(dir, superName), []byte(id.textIn(format)), fileMode)
}

// check returns an error if the store is not the expected one.
func (id Identity) check(want *Identity) error {
	switch {
	case want == nil:
		return nil
	case id.FSID != want.FSID:
		return fmt.Errorf("it belongs to cluster %v, not %v: %w", id.FSID, want.FSID, ErrOtherStore)
	case id.OSD != want.OSD:
		return fmt.Errorf("it belongs to %v, not %v: %w", id.OSD, want.OSD, ErrOtherStore)
	case !want.Store.IsZero() && id.Store != want.Store:
		return fmt.Errorf("it is store %v, not %v: %w", id.Store, want.Store, ErrOtherStore)
	}
	return nil
}

// newUUID returns a random UUID.
func newUUID() osdmap.UUID {
	var u osdmap.UUID
	_, _ = rand.Read(u[:]) // never fails
	u[6] = u[6]&0x0f | 0x40
	u[8] = u[8]&0x3f | 0x80
	return u
}
