package objectcmd

import (
	"errors"
	"testing"
)

func TestCheckWindowsPath(t *testing.T) {
	t.Parallel()
	for _, rel := range []string{"a/b.txt", ".git/x", "a/./b", "a//b", " a b", "Köln", "console", "com10", "a.con", "a~1"} {
		if err := checkWindowsPath(rel); err != nil {
			t.Errorf("%q: %v", rel, err)
		}
	}
	for _, rel := range []string{
		`..\a`, `a\b`, `\\host\share`, "C:a", "a:stream", "a?", "a*", `"`, "<", ">", "|", "a\n", "K\xf6ln",
		"a.", "a /b", ".. /b", "...", "nul", "a/CON", "aux/a", "Aux.tar.gz", "nul .txt", "com1", "LPT²", "conout$",
	} {
		if err := checkWindowsPath(rel); !errors.Is(err, errWindowsName) {
			t.Errorf("%q: got %v", rel, err)
		}
	}
}
