package crush

import (
	"bytes"
	"errors"

	"zeph/internal/text/mapfile"
)

// Read reads a map in any supported format: Ceph's text format, Ceph's JSON dump or the output of MarshalBinary. The
// returned warnings list the parts of the input that have no effect in Zeph.
func Read(src []byte) (*Map, []string, error) {
	if bytes.HasPrefix(src, []byte(magic)) {
		m := new(Map)
		if err := m.UnmarshalBinary(src); err != nil {
			return nil, nil, err
		}
		return m, nil, nil
	}
	text, err := mapfile.Text(src)
	if err != nil {
		return nil, nil, err
	}
	dump, found, err := mapfile.Find(text, dumpKeys...)
	if found {
		return parseDump(dump)
	}
	m, warnings, textErr := readText(text)
	switch {
	case textErr == nil || errors.Is(err, mapfile.ErrNoJSON):
		return m, warnings, textErr
	case err != nil:
		return nil, nil, err
	}
	return parseDump(dump) // JSON, but not a CRUSH map; parseDump's error names the missing keys
}
