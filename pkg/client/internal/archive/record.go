package archive

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/store"
)

// Info describes what was exported.
type Info struct {
	Cluster   string    `json:"cluster"`
	Pool      string    `json:"pool"`
	Snapshot  string    `json:"snapshot,omitempty"`
	Namespace *string   `json:"namespace,omitempty"` // nil: all namespaces
	Prefix    string    `json:"prefix,omitempty"`
	Created   time.Time `json:"created"`
}

// Layout says how an object's data is stored, which decides what can be done with the object.
type Layout string

const (
	Plain   Layout = "plain"   // unstriped, and stored with its checksum
	Patched Layout = "patched" // unstriped and written in parts, so it has no stored checksum and may have holes
	Striped Layout = "striped"
)

// Object is an object without its data.
type Object struct {
	Namespace string            `json:"namespace,omitempty"`
	Name      string            `json:"name,omitempty"`
	Size      uint64            `json:"size"`
	Sum       string            `json:"xxh64,omitempty"`       // checksum of the data
	Modified  uint64            `json:"modified_ms,omitempty"` // in milliseconds since 1970
	Layout    Layout            `json:"layout,omitempty"`
	Xattrs    map[string][]byte `json:"xattrs,omitempty"`
	Omap      *Omap             `json:"-"` // nil if it is empty
}

// record describes a member. In a member that is not an object, Size and Sum describe the member's content.
type record struct {
	Kind string `json:"kind"`
	Object
	OmapSum string `json:"omap_xxh64,omitempty"`
	Objects uint64 `json:"objects,omitempty"` // in the closing record: the number of objects that were not retracted
}

// The kinds of members.
const (
	kindBegin     = "begin"
	kindOmap      = "omap"
	kindObject    = "object"
	kindRetracted = "retracted" // the preceding object could not be read to its end
	kindOmitted   = "omitted"   // the archive does not have this object; the content says why
	kindEnd       = "end"
)

const (
	formatName = "zeph-archive/"
	format     = formatName + "1"

	maxNote = 64 << 10 // maximum size of a member that is neither an object nor an omap
)

// Sum formats a checksum as it appears in records.
func Sum(sum uint64) string { return fmt.Sprintf("%016x", sum) }

// comment returns the record as the value of a PAX comment.
func (r *record) comment() string {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	return format + " " + Sum(xxhash.Sum64(text)) + " " + string(text)
}

// parseRecord parses a PAX comment.
func parseRecord(comment string) (*record, error) {
	version, rest, _ := strings.Cut(comment, " ")
	sum, text, _ := strings.Cut(rest, " ")
	if version != format || sum != Sum(xxhash.Sum64String(text)) {
		return nil, errors.New("its record is missing or does not match its checksum")
	}
	r := new(record)
	if err := decodeJSON(text, r); err != nil {
		return nil, err
	}
	return r, r.check()
}

// decodeJSON decodes a single value, and rejects unknown keys.
func decodeJSON(text string, v any) error {
	dec := json.NewDecoder(strings.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return fmt.Errorf("invalid JSON: %v", err)
	}
	if strings.TrimSpace(text[dec.InputOffset():]) != "" {
		return errors.New("invalid JSON: text follows the value")
	}
	return nil
}

// check returns an error unless an export could have written the record.
func (r *record) check() error {
	switch r.Kind {
	case kindObject:
		return r.Object.check()
	case kindOmap:
		return nil
	case kindBegin, kindRetracted, kindOmitted, kindEnd:
		if r.Size > maxNote {
			return fmt.Errorf("it has %d bytes, the limit is %d", r.Size, maxNote)
		}
		return nil
	}
	return fmt.Errorf("its kind %q is unknown", r.Kind)
}

func (o *Object) check() error {
	switch {
	case o.Name == "" || len(o.Name) > store.MaxName || len(o.Namespace) > store.MaxNamespace:
		return errors.New("the object's name or namespace has an invalid length")
	case o.Layout != Plain && o.Layout != Patched && o.Layout != Striped:
		return fmt.Errorf("the layout %q is unknown", o.Layout)
	case o.Layout != Striped && o.Size > store.MaxObject:
		return fmt.Errorf("an unstriped object has %d bytes, the limit is %d", o.Size, store.MaxObject)
	}
	total := 0
	for name, value := range o.Xattrs {
		if total += len(name) + len(value); name == "" || len(name) > store.MaxAttrName || total > store.MaxAttrs {
			return errors.New("the object's attributes exceed the limits")
		}
	}
	return nil
}
