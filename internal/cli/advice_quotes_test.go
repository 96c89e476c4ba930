package cli

import (
	"strings"
	"testing"
)

// TestAdviceQuotesNames checks that advised commands can be pasted into a shell, whatever the names in them are.
func TestAdviceQuotesNames(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok(nil, "pool", "create", "a;b", "--pg-num", "1")
	s.ok(nil, "pool", "set", "a;b", "nodelete", "true")
	s.ok([]byte("x"), "put", "a;b/it's", "-")
	for want, args := range map[string][]string{
		`zeph pool rm 'a;b' 'a;b' --yes`:     {"pool", "rm", "a;b"},
		`zeph pool set 'a;b' nodelete false`: {"pool", "rm", "a;b", "a;b", "--yes"},
		`zeph snap ls 'a;b'`:                 {"snap", "rm", "a;b", "missing"},
		`zeph ls 'a;b'`:                      {"get", "-r", "a;b/missing", t.TempDir()},
		`zeph get 'a;b/it'\''s'`:             {"sync", "a;b/it's", t.TempDir()},
		`zeph auth caps 'client.$x' mon ''`:  {"auth", "caps", "client.$x"},
	} {
		if _, stderr, _ := s.run(nil, args...); !strings.Contains(stderr, want) {
			t.Errorf("zeph %q: got %q, want %q", args, stderr, want)
		}
	}
	dir := t.TempDir() + "/week 3"
	if stdout, _, _ := s.run(nil, "learn", "new", dir); !strings.Contains(stdout, "zeph learn check '"+dir+"'\n") {
		t.Errorf("zeph learn new: got %q, want the directory in one pair of quotes", stdout)
	}
}
