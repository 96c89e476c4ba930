package objectcmd

import (
	"path/filepath"
	"testing"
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
