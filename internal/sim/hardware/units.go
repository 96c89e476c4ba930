package hardware

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
)

// Rate is a transfer rate in bytes per second. Zero means unlimited.
type Rate uint64

// Common rates.
const (
	MB   Rate = 1_000_000
	Gbit Rate = 125_000_000
)

// Limits of a rate. Within them, the time for any message or transaction fits into a time.Duration.
const (
	slowest Rate = 1000
	fastest Rate = 1_000_000_000 * MB
)

// rateUnits lists the units in the order in which String tries them. Data sheets count in powers of ten, so here MB is
// decimal, although it is binary in a size.
var rateUnits = []struct {
	name string
	rate Rate
}{
	{"TB", 1_000_000 * MB}, {"GB", 1000 * MB}, {"Tbit", 1000 * Gbit}, {"Gbit", Gbit}, {"MB", MB}, {"Mbit", Gbit / 1000},
	{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"kB", 1000}, {"kbit", 125}, {"KiB", 1 << 10}, {"B", 1},
	{"KB", 1000}, {"Kbit", 125}, {"Tb", 1000 * Gbit}, {"Gb", Gbit}, {"Mb", Gbit / 1000}, {"kb", 125},
}

// UnmarshalText parses a rate, such as 200MB/s, 1.5 GiB/s, 10Gbit/s or 10Gbps. It rounds down to whole bytes per
// second.
func (r *Rate) UnmarshalText(text []byte) error {
	all := strings.TrimSpace(string(text))
	unit := strings.TrimLeft(all, "0123456789.")
	millionths, err := units.ParseMillionths(all[:len(all)-len(unit)])
	unit = strings.TrimSpace(unit)
	for _, u := range rateUnits {
		if err != nil || (unit != u.name+"/s" && unit != u.name+"ps") {
			continue
		}
		n := Rate(scale(millionths, uint64(u.rate), 1_000_000))
		if n < slowest || n > fastest {
			return fmt.Errorf("%q: expected a rate from %v to %v", text, slowest, fastest)
		}
		*r = n
		return nil
	}
	return fmt.Errorf("%q: expected a rate with at most twelve digits before the point and six decimals, such as 200MB/s or 10Gbit/s", text)
}

// String returns the exact rate, in a form that UnmarshalText parses.
func (r Rate) String() string {
	for _, u := range rateUnits {
		isOddBits := strings.HasSuffix(u.name, "bit") && r%MB == 0 && r%Gbit != 0 // 100MB/s, rather than 800Mbit/s
		if r%u.rate == 0 && !isOddBits {
			return strconv.FormatUint(uint64(r/u.rate), 10) + u.name + "/s"
		}
	}
	panic("unreachable: every rate is a number of bytes")
}

// MarshalText returns the same as String.
func (r Rate) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// Time returns how long n bytes take.
func (r Rate) Time(n uint64) time.Duration {
	if r == 0 {
		return 0
	}
	return time.Duration(scale(n, uint64(time.Second), uint64(r)))
}

// Bytes returns how many bytes pass in the time d.
func (r Rate) Bytes(d time.Duration) uint64 { return scale(uint64(r), uint64(d), uint64(time.Second)) }

// scale returns a × b ÷ c, but at most 2^62.
func scale(a, b, c uint64) uint64 {
	const most = 1 << 62
	high, low := bits.Mul64(a, b)
	if high >= c {
		return most
	}
	n, _ := bits.Div64(high, low, c)
	return min(n, most)
}

// Size is a number of bytes.
type Size uint64

// UnmarshalText parses a size; see units.ParseSize.
func (s *Size) UnmarshalText(text []byte) error {
	n, err := units.ParseSize(string(text))
	*s = Size(n)
	return err
}

// String returns the exact size, such as 4MiB.
func (s Size) String() string {
	n, unit := uint64(s), ""
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if n == 0 || n%1024 != 0 {
			break
		}
		n, unit = n/1024, larger
	}
	return strconv.FormatUint(n, 10) + unit
}

// MarshalText returns the same as String.
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
