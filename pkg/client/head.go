package client

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/pkg/wire"
)

// PieceSize is the chunk size for striping. Objects larger than this are split into chunks of this size, except that
// the last chunk may be smaller.
const PieceSize = 4 << 20

// The attributes that the library sets on an object. docs/reference/striping.md specifies them for other clients.
const (
	attrOwn      = "zeph."         // prefix shared by all of the library's attributes
	attrKind     = "zeph.kind"     // kindPlain, kindStriped or kindVoid; plain if absent
	attrSum      = wire.SumAttr    // hex checksum of a plain object or a chunk; empty if unknown
	attrManifest = "zeph.manifest" // the manifest of a striped object, as JSON
	// Name prefix of a put's in-progress marker (note). The full attribute name is this prefix followed by the put's
	// generation, and the value is the put's start time.
	attrNote = "zeph.put."
)

const (
	kindPlain   = "plain"   // the record contains the object's data
	kindStriped = "striped" // the data is in the chunks that the manifest names
	kindVoid    = "void"    // a placeholder: the object does not exist yet, but large puts to it are in progress
)

// manifest identifies the chunks of a striped object.
type manifest struct {
	Generation string `json:"generation"` // 32 hex digits; part of each chunk's name
	Size       uint64 `json:"size"`       // object size in bytes
	PieceSize  uint64 `json:"piece_size"`
	Sum        string `json:"xxh64"` // hex checksum of the whole object

	raw []byte // the attribute that the manifest was parsed from
}

func (m *manifest) chunks() uint64 { return (m.Size + m.PieceSize - 1) / m.PieceSize }

// length returns the size of chunk i in bytes.
func (m *manifest) length(i uint64) uint64 { return min(m.PieceSize, m.Size-i*m.PieceSize) }

func (m *manifest) encode() []byte {
	b, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	return b
}

func parseManifest(b []byte) (*manifest, error) {
	m := &manifest{raw: b}
	if err := json.Unmarshal(b, m); err != nil {
		return nil, fmt.Errorf("manifest: %w", err)
	}
	if _, err := hex.DecodeString(m.Generation); err != nil || len(m.Generation) != 32 || m.PieceSize == 0 || m.Size > 1<<62 {
		return nil, fmt.Errorf("invalid manifest %q", b)
	}
	return m, nil
}

// chunks returns a Pool handle for the namespace that holds the chunks of p's objects.
func (p Pool) chunks() Pool {
	p.ns = strings.TrimSuffix(wire.PiecesNamespace+"/"+p.ns, "/")
	return p
}

// head is the parsed record of an object, without its data.
type head struct {
	stored   bool // the record exists, possibly only as a placeholder (kindVoid)
	kind     string
	hasKind  bool // the record has the attrKind attribute, which other clients may omit
	version  Version
	size     uint64 // object size in bytes
	modified time.Time
	manifest *manifest // nil if the object is not striped
	sum      string    // checksum of a plain object; empty if unknown
	notes    []wire.Pair
	attrs    []wire.Pair // user attributes

	importing string // value of attrImport; empty if the record does not have it
	corrupt   bool   // see Info.Corrupt
}

// exists reports whether the object exists from the user's point of view.
func (h *head) exists() bool { return h.stored && h.kind != kindVoid }

// attrMap returns the user attributes.
func (h *head) attrMap() map[string][]byte {
	attrs := make(map[string][]byte, len(h.attrs))
	for _, a := range h.attrs {
		attrs[a.Name] = a.Value
	}
	return attrs
}

// readHead reads an object's record. Any extra steps in more are sent in the same request, so all results come from the
// same version of the object. The reply starts with the attribute list, followed by the results of the extra steps.
func (p Pool) readHead(ctx context.Context, name string, more ...steps) (*head, answer, error) {
	reply, a, err := p.read(ctx, name, all(append([]steps{step(wire.StepListXattrs)}, more...)...))
	if errors.Is(err, ErrNotFound) {
		return &head{kind: kindVoid, version: reply.Version}, answer{}, nil
	}
	if err != nil {
		return nil, answer{}, err
	}
	var attrs wire.Pairs
	if err := wire.ParseBody(a.parts[0], &attrs, false); err != nil {
		return nil, answer{}, err
	}
	h := &head{stored: true, kind: kindPlain, version: reply.Version, size: reply.Size, modified: time.UnixMilli(int64(reply.Modified))}
	h.corrupt = reply.Corrupt
	if err := h.setAttrs(attrs.Pairs); err != nil {
		return nil, answer{}, err
	}
	if attrs.More {
		return nil, answer{}, errors.New("the object has more attributes than fit in one reply")
	}
	return h, a, nil
}

// setAttrs fills in the fields that are derived from the record's attributes.
func (h *head) setAttrs(attrs []wire.Pair) (err error) {
	for _, a := range attrs {
		switch {
		case a.Name == attrKind:
			h.kind, h.hasKind = string(a.Value), true
		case a.Name == attrSum:
			h.sum = string(a.Value)
		case a.Name == attrManifest:
			if h.manifest, err = parseManifest(a.Value); err != nil {
				return err
			}
		case strings.HasPrefix(a.Name, attrNote):
			h.notes = append(h.notes, a)
		case a.Name == attrImport:
			h.importing = string(a.Value)
		case !strings.HasPrefix(a.Name, attrOwn):
			h.attrs = append(h.attrs, a)
		}
	}
	switch h.kind {
	case kindPlain, kindVoid:
		h.manifest = nil
	case kindStriped:
		if h.manifest == nil {
			return errors.New("the object is striped but has no manifest")
		}
		h.size = h.manifest.Size
	default:
		return fmt.Errorf("the object has unknown kind %q: a newer version may have stored it", h.kind)
	}
	return nil
}
