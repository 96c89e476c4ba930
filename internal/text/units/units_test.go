package units

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
)

func TestParseSize(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]uint64{
		"0": 0, "512": 512, "512B": 512, "4KiB": 4096, "4 KiB": 4096, "64K": 64 << 10, "2MB": 2 << 20, "1.5G": 3 << 29, "10T": 10 << 40, "1_000_000": 1e6,
		"1e9": 1e9, "2.5e3": 2500, "1.5e0K": 1536, "7.5E": 15 << 59, "0.1K": 102, ".5K": 512, "9223372036854775807": math.MaxInt64, "00012": 12,
		"4m": 4 << 20, "256k": 256 << 10, "1gb": 1 << 30, "1.5 gib": 3 << 29, "512b": 512, "512 B": 512, "1E3": 1000, "1e3k": 1000 << 10,
	} {
		if got, err := ParseSize(text); err != nil || got != want {
			t.Errorf("%q: %d, %v, want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "G", "-1", "+1", "NaN", "Inf", "0x10", "1e30", "8E", "1e99", "1.2.3", "4 4", "4KK", "1e", "e5", ".", "9223372036854775808", "1,5G",
		"4Mb", "4Kb", "4mB", "4kB", "4Mib", "4e", "4eb", "4mm", "4ms", "m"} {
		if n, err := ParseSize(text); err == nil {
			t.Errorf("%q: %d", text, n)
		}
	}
}

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0": 0, "0s": 0, "5": 5 * time.Second, "1.5": 1500 * time.Millisecond, "300ms": 300 * time.Millisecond, "1.5s": 1500 * time.Millisecond, "1m30s": 90 * time.Second,
		"2.512345678s": 2_512_345_678, "24.5µs": 24_500, "1.5h": 90 * time.Minute, "7d": 168 * time.Hour, "10000h": 10_000 * time.Hour, " 2s ": 2 * time.Second,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "s", "-1s", "1.2.3s", "1 s", "3000000h", "18446744073709551615s", "36500d1ns", "1m5", "5x", "."} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		want := time.Duration(r.Int64N(int64(longest))) >> r.IntN(60)
		if got, err := ParseDuration(want.String()); err != nil || got != want {
			t.Fatalf("%v: %v, %v", want, got, err)
		}
	}
}

// FuzzParse compares the parsers with their counterparts in strconv and time.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"1.5", "1e9", "4KiB", "1m30s", "300ms", "1_0", "µs", "0.1K"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := ParseSize(text); err == nil {
			if x, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(x-float64(n)) > 1+x/1e9 {
				t.Errorf("size %q: %d, not %v", text, n, x)
			}
		}
		if d, err := ParseDuration(text); err == nil {
			if want, err := time.ParseDuration(text); err == nil && want != d {
				t.Errorf("duration %q: %v, not %v", text, d, want)
			}
		}
	})
}
