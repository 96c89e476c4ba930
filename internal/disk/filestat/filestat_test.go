package filestat

import (
	"io/fs"
	"testing"
)

const sum = "f15915c6f8b56754"

func TestParse(t *testing.T) {
	for _, c := range []struct {
		value                string
		limit                fs.FileMode
		isCurrent, isPrivate bool
	}{
		{"0644 1700000000.123456789 " + sum, 0o755, true, false},
		{"0640 -5.000000001 " + sum, 0o750, true, true},
		{"0600 1700000000.123456789 0000000000000000", 0o700, false, true},
		{"0600", 0o700, false, true},
		{"", 0o777, false, false},
		{"4755 1.000000000 " + sum, 0o777, false, false},
		{"text", 0o777, false, false},
	} {
		s := Parse(map[string][]byte{Attr: []byte(c.value)}, sum)
		if s.Limit() != c.limit || s.IsCurrent != c.isCurrent || s.IsPrivate() != c.isPrivate {
			t.Errorf("%q: got %+v with the limit %v", c.value, s, s.Limit())
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("0644 1700000000.123456789 " + sum))
	f.Fuzz(func(t *testing.T, value []byte) {
		s := Parse(map[string][]byte{Attr: value}, sum)
		if s.Mode != s.Mode.Perm() || (s.IsCurrent && string(s.Encode(sum)) != string(value)) {
			t.Errorf("%q: got %+v", value, s)
		}
	})
}
