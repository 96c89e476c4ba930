package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/backup/s3backup"
	"zeph/internal/disk/durable"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	formatVersion = 1

	manifestFile = "manifest.json"
	monitorsFile = "monitors.json"
	usersFile    = "users.json"

	nameLayout    = "2006-01-02T150405Z"
	partialSuffix = ".partial"
)

// Manifest describes a generation.
type Manifest struct {
	Name     string `json:"name"`     // the directory's original name
	ID       string `json:"id"`       // random
	Sequence int    `json:"sequence"` // above every number that the directory had before
	ClusterID
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished,omitzero"` // zero until all files are written
	Users    int       `json:"users"`
	Pools    []*Pool   `json:"pools"`
	Files    []File    `json:"files"`

	// These are stored in the envelope, because earlier releases reject unknown keys here.
	Omitted []Omission `json:"-"`
	Copies  []Copy     `json:"-"`
}

// ClusterID identifies a cluster, even among clusters that were set up from the same cluster file.
type ClusterID struct {
	FSID    string           `json:"cluster"`
	Created osdmap.UnixMilli `json:"cluster_created_ms"` // the time of its first osdmap
}

// Pool is a pool's settings, and what the generation has of its content.
type Pool struct {
	status.Pool
	RuleSteps []string               `json:"rule_steps"`
	Code      *status.ErasureProfile `json:"erasure_code,omitempty"`

	Consistent bool              `json:"consistent"` // it was exported from a snapshot
	Objects    int               `json:"objects"`
	Bytes      uint64            `json:"bytes"`
	S3         *s3backup.Summary `json:"s3,omitempty"` // nil unless the pool holds buckets
}

// File is a file of a generation, other than the manifest.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	Sum    string `json:"xxh64"`
	Secret bool   `json:"secret,omitempty"` // it holds keys
}

// portable matches the pool names that are valid and distinct as file names on every system.
var portable = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`)

// stem returns the name of the pool's files, without a suffix.
func (p *Pool) stem() string {
	if portable.MatchString(p.Name) {
		return p.Name
	}
	return fmt.Sprintf("pool@%d", p.ID)
}

// files returns the names that the pool's files can have.
func (p *Pool) files() []string {
	names := []string{p.Archive(), p.stem() + s3backup.KeysFile + durable.Suffix}
	for _, suffix := range s3Files {
		names = append(names, p.stem()+suffix)
	}
	return names
}

// Archive returns the name of the pool's archive.
func (p *Pool) Archive() string { return p.stem() + ".tar" }

// s3Files are the suffixes of the files that an S3 pool has besides its archive.
var s3Files = []string{s3backup.KeysFile, s3backup.ChangesFile, s3backup.DataFile}

// snapshot returns the name of the generation's snapshots, which its id makes unique.
func (m *Manifest) snapshot() string { return "backup-" + m.ID }

func (m *Manifest) pool(id osdmap.PoolID) *Pool {
	return find(m.Pools, func(p *Pool) bool { return p.ID == id })
}

func (m *Manifest) poolNamed(name string) *Pool {
	return find(m.Pools, func(p *Pool) bool { return p.Name == name })
}

// archiveSize returns the size of a pool's archive.
func (m *Manifest) archiveSize(p *Pool) int64 {
	return find(m.Files, func(f File) bool { return f.Name == p.Archive() }).Size
}

// find returns the first element that matches, or the zero value.
func find[T any](list []T, match func(T) bool) (found T) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		found = list[i]
	}
	return found
}

// Size returns the size of all files.
func (m *Manifest) Size() (n int64) {
	for _, f := range m.Files {
		n += f.Size
	}
	return n
}

// envelope is the content of manifestFile.
type envelope struct {
	Format   int             `json:"zeph_backup"`
	Sum      string          `json:"xxh64"` // checksum of Manifest without white space
	Manifest json.RawMessage `json:"generation"`

	OmittedSum string          `json:"omitted_xxh64,omitempty"`
	Omitted    json.RawMessage `json:"omitted,omitempty"`
	CopiesSum  string          `json:"copies_xxh64,omitempty"`
	Copies     json.RawMessage `json:"copies,omitempty"`
}

func sumText(sum uint64) string { return fmt.Sprintf("%016x", sum) }

// encodePart returns a part of the envelope with its checksum.
func encodePart(part any) (json.RawMessage, string) {
	text, _ := json.Marshal(part) // cannot fail: it has no floats, and its times are from the clock
	return text, sumText(xxhash.Sum64(text))
}

func (m *Manifest) encode() []byte {
	e := envelope{Format: formatVersion}
	e.Manifest, e.Sum = encodePart(m)
	if len(m.Omitted) > 0 {
		e.Omitted, e.OmittedSum = encodePart(m.Omitted)
	}
	if len(m.Copies) > 0 {
		e.Copies, e.CopiesSum = encodePart(m.Copies)
	}
	text, _ := json.MarshalIndent(e, "", "  ") // cannot fail: its parts are valid
	return append(text, '\n')
}

var errCorruptManifest = errors.New("it is corrupt; zeph pool import can still read the archives")

// decodePart is the inverse of encodePart.
func decodePart(text json.RawMessage, sum string, part any) error {
	var compact bytes.Buffer
	if json.Compact(&compact, text) != nil || sum != sumText(xxhash.Sum64(compact.Bytes())) {
		return errCorruptManifest
	}
	dec := json.NewDecoder(&compact)
	dec.DisallowUnknownFields()
	if err := dec.Decode(part); err != nil {
		return fmt.Errorf("%w: upgrade zeph", err)
	}
	return nil
}

func parseManifest(text []byte) (*Manifest, error) {
	var e envelope
	err := json.Unmarshal(text, &e)
	if err == nil && e.Format > formatVersion {
		return nil, fmt.Errorf("it has format %d, and this release reads only %d: upgrade zeph", e.Format, formatVersion)
	}
	if err != nil || e.Format != formatVersion {
		return nil, errCorruptManifest
	}
	m := new(Manifest)
	err = decodePart(e.Manifest, e.Sum, m)
	if err == nil && (e.Omitted != nil || e.OmittedSum != "") {
		err = decodePart(e.Omitted, e.OmittedSum, &m.Omitted)
	}
	if err == nil && (e.Copies != nil || e.CopiesSum != "") {
		err = decodePart(e.Copies, e.CopiesSum, &m.Copies)
	}
	if err != nil {
		return nil, err
	}
	outside := func(f File) bool { return !filepath.IsLocal(f.Name) || filepath.Base(f.Name) != f.Name }
	if m.ID == "" || slices.Contains(m.Pools, nil) || slices.ContainsFunc(m.Files, outside) {
		return nil, errors.New("it is invalid")
	}
	return m, nil
}

// Generation is a directory that holds a generation, or that is named like one.
type Generation struct {
	*Manifest // nil if Err is set
	Path      string
	Err       error
}

func (g *Generation) file(name string) string { return filepath.Join(g.Path, name) }

func (g *Generation) save() error { return durable.WriteFile(g.file(manifestFile), g.encode(), 0o600) }

// Partial reports whether the generation is still being written, or is being removed.
func (g *Generation) Partial() bool {
	unfinished := g.Manifest != nil && g.Finished.IsZero()
	return strings.HasSuffix(g.Path, partialSuffix) || unfinished
}

// IsRemnant reports whether a partial directory has nothing of a generation left. It may hold other programs' files.
func (g *Generation) IsRemnant() bool {
	if !g.Partial() || !errors.Is(g.Err, fs.ErrNotExist) {
		return false
	}
	entries, err := os.ReadDir(g.Path)
	return err == nil && find(entries, isArchive) == nil
}

func open(path string) *Generation {
	g := &Generation{Path: filepath.Clean(path)}
	text, err := os.ReadFile(g.file(manifestFile))
	g.Err = err
	if err == nil {
		if g.Manifest, err = parseManifest(text); err != nil {
			g.Err = fmt.Errorf("%s: %w", g.file(manifestFile), err)
		}
	}
	return g
}

var generationName = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d{6}Z`)

// List returns the generations in a directory, by sequence number and unreadable ones last. If the directory is itself
// a generation, List returns only that.
func List(dir string) ([]*Generation, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	g := open(dir)
	hasManifest := !errors.Is(g.Err, fs.ErrNotExist)
	looksLikeOne := generationName.MatchString(filepath.Base(dir)) && find(entries, isArchive) != nil
	if hasManifest || looksLikeOne {
		return []*Generation{g}, nil
	}
	var good, bad []*Generation
	for _, e := range entries {
		if g := open(filepath.Join(dir, e.Name())); g.Err == nil {
			good = append(good, g)
		} else if generationName.MatchString(e.Name()) && !e.Type().IsRegular() {
			bad = append(bad, g)
		}
	}
	slices.SortStableFunc(good, bySequence)
	return append(good, bad...), nil
}

// isArchive reports whether a file is named like a pool's archive, unlike the ._demo.tar that macOS puts beside one.
func isArchive(e fs.DirEntry) bool {
	return strings.HasSuffix(e.Name(), ".tar") && !strings.HasPrefix(e.Name(), ".")
}

// Published is like List, but leaves out partial generations, and fails if none is left.
func Published(dir string) ([]*Generation, error) {
	all, err := List(dir)
	if all = slices.DeleteFunc(all, (*Generation).Partial); err == nil && len(all) == 0 {
		err = fmt.Errorf("%s has no complete generation; zeph backup create writes one", dir)
	}
	return all, err
}
