package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

func TestPartsOfObjects(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok([]byte("0123456789"), "put", "demo/a", "-")
	s.ok([]byte("XY"), "put", "demo/a", "-", "--offset", "4")
	s.ok([]byte("Z"), "put", "demo/a", "-", "--offset", "11")
	if got := s.ok(nil, "cat", "demo/a"); got != "0123XY6789\x00Z" {
		t.Errorf("after put --offset: %q", got)
	}
	s.ok(nil, "truncate", "demo/a", "5")
	if got := s.ok(nil, "get", "demo/a", "-", "--offset", "2", "--length", "1K"); got != "23X" {
		t.Errorf("get --offset: %q", got)
	}
	file := filepath.Join(t.TempDir(), "part")
	s.ok(nil, "get", "demo/a", file, "--length", "2")
	if got, err := os.ReadFile(file); string(got) != "01" || err != nil {
		t.Errorf("get --length: %q, %v", got, err)
	}
	if got := s.ok(nil, "get", "demo/a", "-", "--offset", "9"); got != "" {
		t.Errorf("get behind the end: %q", got)
	}
	big := bytes.Repeat([]byte("zeph "), 1<<20)
	s.ok(big, "put", "demo/big", "-")
	if got := s.ok(nil, "get", "demo/big", "-", "--offset", "5000000", "--length", "5"); got != "zeph " {
		t.Errorf("get --offset of an object in pieces: %q", got)
	}
	s.fails(cmdline.ExitFailed, "can only be replaced as a whole: zeph get demo/big FILE", "truncate", "demo/big", "1")
	s.fails(cmdline.ExitFailed, "can hold at most 128 MiB", "truncate", "demo/a", "1G")
	s.fails(cmdline.ExitFailed, "not found", "truncate", "demo/none", "1")
	s.fails(cmdline.ExitUsage, "--offset", "put", "demo/a", os.DevNull, "--offset", "far")
	s.fails(cmdline.ExitUsage, "are mutually exclusive", "put", "demo/a", os.DevNull, "--offset", "1", "--if-absent")
	s.fails(cmdline.ExitUsage, "FILE is missing", "get", "demo/a", "--offset", "1")

	checkListing(t, s)
}

// checkListing lists a pool page by page while objects are added and removed.
func checkListing(t *testing.T, s *shell) {
	stay := []string{"a", "big"}
	for i := range 30 {
		name := fmt.Sprintf("d%d/e%d/o%d", i%2, i%3, i)
		s.ok([]byte("12345"), "put", "demo/"+name, "-")
		stay = append(stay, name)
	}
	var got []string
	for i, after := 0, ""; ; i++ {
		args := []string{"ls", "demo", "--limit", "7", "-o", "json"}
		if after != "" {
			args = append(args, "--after", after)
		}
		var list struct {
			Objects []objectInfo
			Next    string
		}
		if err := json.Unmarshal([]byte(s.ok(nil, args...)), &list); err != nil {
			t.Fatal(err)
		}
		if len(list.Objects) > 7 || i > 30 {
			t.Fatalf("part %d has %d objects", i, len(list.Objects))
		}
		for _, o := range list.Objects {
			if !strings.HasPrefix(o.Object, "new") {
				got = append(got, o.Object)
			}
		}
		if after = list.Next; after == "" {
			break
		}
		s.ok(nil, "put", fmt.Sprint("demo/new", i), os.DevNull)
		if last := got[len(got)-1]; i == 1 { // remove the object at which the next page starts
			s.ok(nil, "rm", "demo/"+last)
			stay = slices.DeleteFunc(stay, func(name string) bool { return name == last })
			got = got[:len(got)-1]
		}
	}
	slices.Sort(got)
	slices.Sort(stay)
	if !slices.Equal(got, stay) {
		t.Errorf("listed %q\nwant %q", got, stay)
	}
	s.fails(cmdline.ExitUsage, "not a valid token", "ls", "demo", "--after", "a/b")
	s.fails(cmdline.ExitUsage, "at least 1", "ls", "demo", "--limit", "0")
	if _, stderr, _ := s.run(nil, "ls", "demo/d1/", "--limit", "2"); !strings.Contains(stderr, "there are more: --after ") {
		t.Errorf("ls --limit: %q", stderr)
	}

	s.ok([]byte("12345"), "put", "demo/d0/e0/more/x", "-")
	if got := s.ok(nil, "du", "demo/d", "--depth", "2"); !strings.Contains(got, "demo/d0/e0/\n") || strings.Contains(got, "more") {
		t.Errorf("du:\n%s", got)
	}
	if got := s.ok(nil, "du"); !strings.Contains(got, "5.0 MiB  demo\n") {
		t.Errorf("du:\n%s", got)
	}
	s.ok(nil, "omap", "set", "demo/d0/e0/more/x", "key", "value")
	if got := s.ok(nil, "du", "demo/d0/e0/more/"); !strings.Contains(got, " 13 B ") {
		t.Errorf("du of 5 bytes of data and 8 bytes of omap:\n%s", got)
	}
}
