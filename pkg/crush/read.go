package crush

import (
	"bytes"
	"errors"

	"zeph/pkg/mapfile"
)

// Read reads a map in any format: Ceph's text, Ceph's JSON or the result of MarshalBinary. The warnings list the parts
// that have no effect.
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
	return parseDump(dump) // other JSON: the error names the missing keys
}
