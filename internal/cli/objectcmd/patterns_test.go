package objectcmd

import (
	"slices"
	"strings"
	"testing"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct{ pattern, matches, spares string }{
		{"*.tmp", "a.tmp .tmp d/e/a.tmp x.tmp/inside", "a.tmpl atmp"},
		{"cache", "cache cache/ a/cache/b", "cached xcache/a"},
		{"cache/", "cache/ a/cache/b", "cache"},
		{"cache/*", "cache/a cache/a/b d/cache/a", "cache cached/a"},
		{"/top", "top top/a", "a/top"},
		{"./top/**", "top/a/b", "a/top/b top"},
		{"a/**/z", "a/z a/b/c/z", "a/bz"},
		{"/?.{jp{,e}g,png}", "ü.jpg a.jpeg a.png", "ab.jpg a.gif d/a.png"},
		{"[a-c][!0-9]", "ax", "a1 dx a/"},
		{`\*(a+),b}`, "*(a+),b}", "x(a+),b} *a"},
	} {
		ps, err := parsePatterns([]string{c.pattern})
		if err != nil {
			t.Fatal(err)
		}
		for paths, want := range map[string]bool{c.matches: true, c.spares: false} {
			for path := range strings.FieldsSeq(paths) {
				if ps.match(path) != want {
					t.Errorf("%s matches %s: got %v", c.pattern, path, !want)
				}
			}
		}
	}
	for _, invalid := range []string{"", "/", "[a", "{a,b", `a\`, "[z-a]", "\xff"} {
		if _, err := parsePattern(invalid); err == nil {
			t.Errorf("%q is accepted", invalid)
		}
	}
}

// FuzzPattern checks that any text is either rejected or usable as a pattern, and that it matches itself once escaped.
func FuzzPattern(f *testing.F) {
	f.Add(`/a/**/*.{b,[!c]}\?/`)
	f.Fuzz(func(t *testing.T, text string) {
		if ps, err := parsePatterns([]string{text}); err == nil {
			ps.match(text)
		}
		name := strings.ReplaceAll(text, "/", "")
		if ps, err := parsePatterns([]string{`\` + strings.Join(strings.Split(name, ""), `\`)}); err == nil && !ps.match(name) {
			t.Errorf("%q does not match itself", name)
		}
	})
}

func TestUnmatchedPatterns(t *testing.T) {
	ps, err := parsePatterns([]string{"*.tmp", "a.*", "/home/me/keep"})
	if err != nil {
		t.Fatal(err)
	}
	ps.match("a.tmp")
	ps.match("keep/b")
	if got := ps.unmatched(); !slices.Equal(got, []string{"/home/me/keep"}) {
		t.Errorf("unmatched: %q", got)
	}
}
