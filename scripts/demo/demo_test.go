package main

import (
	"context"
	"crypto/sha256"
	"hash"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// TestStory runs the whole demo with little data.
func TestStory(t *testing.T) {
	testenv.Long(t, "starts processes, for half a minute")
	bin, dir := t.TempDir(), filepath.Join(t.TempDir(), "lab")
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, "zeph-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	s := newStory(".", 9<<20)
	err := s.tell(t.Context(), dir)
	if err := s.end(); err != nil {
		t.Error(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	cmdlines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range cmdlines {
		if text, _ := os.ReadFile(path); strings.Contains(string(text), dir+"/") {
			t.Errorf("%s: %q", path, text)
		}
	}
}

func hashOf(text string) hash.Hash {
	h := sha256.New()
	h.Write([]byte(text))
	return h
}

// The check must report an object whose content differs from what was written.
func TestCheckSeesWhatIsWrong(t *testing.T) {
	var c contents
	c.add("a", content{sum: sum{1}, size: 3})
	if c.compare("a", &counter{hash: hashOf("abc"), n: 3}) == nil {
		t.Error("other bytes passed")
	}
	c.add("b", content{sum: sum(hashOf("abc").Sum(nil)), size: 3})
	if err := c.compare("b", &counter{hash: hashOf("abc"), n: 3}); err != nil {
		t.Error(err)
	}
	if c.read != 1 || c.bytes != 3 {
		t.Errorf("%d objects, %d bytes", c.read, c.bytes)
	}
	if err := parallel(context.Background(), []string{"x"}, func(context.Context, string) error { return os.ErrInvalid }); err == nil {
		t.Error("an error got lost")
	}
}
