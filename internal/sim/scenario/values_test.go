package scenario

import (
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0s": 0, "300ms": 300 * time.Millisecond, "1.5s": 1500 * time.Millisecond, "1m30s": 90 * time.Second, "2.512345678s": 2_512_345_678, "24.5µs": 24_500, "1.5h": 90 * time.Minute, "10000h": 10_000 * time.Hour,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "s", "-1s", "1.2.3s", "1 s", "3000000h", "4294967295h", "4294967295m10000h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

// TestParseSelector checks that a selector accepts a host or rack either by name (h1, r2) or by number, but accepts an
// OSD only by number.
func TestParseSelector(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"host h1": "host h1", "host 1": "host h1", "rack r2": "rack r2", "osd.3": "osd.3"} {
		if got, err := ParseSelector(text); err != nil || got.String() != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"osd.h3", "host r1", "host hh1", "rack h2", "osd.-1", "osd."} {
		if got, err := ParseSelector(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}
