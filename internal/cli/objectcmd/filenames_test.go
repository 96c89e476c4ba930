package objectcmd

import (
	"path/filepath"
	"testing"
	"unicode/utf8"
)

func TestFileFor(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, prefix, want string }{
		{"a/b", "", "a/b"}, {"a/b", "a/", "b"}, {"a/b", "a", "b"}, {"a/bc", "a/b", "bc"}, {"a", "a", "a"}, {"ab", "a", "ab"},
		{"/etc/passwd", "", ""}, {"a/../../b", "a/", ""}, {"..", "", ""}, {"a/", "", ""}, {"a/", "a/", ""},
	} {
		got, err := fileFor(c.name, c.prefix)
		if (err != nil) != (c.want == "") || err == nil && filepath.ToSlash(got) != c.want {
			t.Errorf("object %q under %q goes to %q, %v; want %q", c.name, c.prefix, got, err, c.want)
		}
	}
}

// FuzzEscapeName checks that every file name has an object name of its own.
func FuzzEscapeName(f *testing.F) {
	for _, name := range []string{"a", "Köln", "K\xf6ln", "\xff\xfe", "\ufffd", "\U0010FEF6", "\xf4\x8f\xbb", "\U0010FEC3\U0010FEB6"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if object := escapeName(name); !utf8.ValidString(object) || unescapeName(object) != name {
			t.Errorf("%q becomes %q, and then %q", name, object, unescapeName(object))
		}
	})
}
