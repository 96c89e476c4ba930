package scenario

import "testing"

func TestSetsSeconds(t *testing.T) {
	for text, want := range map[string]bool{
		"steps: [{do: wait}]":                false,
		"# seconds: 3\nabout: 'seconds: 3'":  false,
		"{steps: [{do: wait}], seconds: 10}": true, // the same as the default
		"\ufeffseconds: 2m":                  true,
	} {
		if SetsSeconds([]byte(text)) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}
