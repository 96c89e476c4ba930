package restoremark

import (
	"testing"

	_ "zeph/internal/test/testenv"
)

var markers = map[string]Mark{
	"restoring:ab":               {Generation: "ab"},
	"restoring:ab,s3":            {Generation: "ab", Waits: true},
	"restoring:ab,from=7,s3":     {Generation: "ab", Source: 7, Waits: true},
	"restored-in-part:ab":        {Generation: "ab", Failed: true},
	"restored-in-part:ab,from=7": {Generation: "ab", Source: 7, Failed: true},
	"restoring:ab,later":         {Generation: "ab,later"},
	"rgw":                        {},
}

func TestParse(t *testing.T) {
	for text, want := range markers {
		if got, ok := Parse(text); got != want || ok != (want != Mark{}) {
			t.Errorf("%q: got %+v, %v", text, got, ok)
		}
	}
}

// FuzzParse checks that no part of a marker is dropped.
func FuzzParse(f *testing.F) {
	for text := range markers {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if m, ok := Parse(text); ok && m.String() != text {
			t.Errorf("%q has become %q", text, m)
		}
	})
}
