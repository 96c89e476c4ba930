// Package units parses sizes and durations for all settings, flags and files, so that every command accepts the same
// formats.
package units

import (
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"
)

const prefixes = "KMGTPE"

// ParseSize parses a number of bytes: 4096, 1_000_000, 1e9, or with a unit based on 1024: 64K, 1.5G, 10 TiB. A unit may
// also be all in lowercase, as Docker writes it: 256k, 4m, 1gb. 4Mb is an error, because it may mean bits. A fraction
// of a byte is rounded down.
//
// Where a duration may be meant too, try ParseDuration first, because 1m is also a minute.
func ParseSize(text string) (uint64, error) {
	number, unit := cutSizeUnit(strings.TrimSpace(text))
	n, err := parseDecimal(strings.ReplaceAll(strings.TrimSpace(number), "_", ""), unit)
	if err == errDigits {
		return 0, fmt.Errorf("%q: %w", text, err)
	}
	if err != nil {
		return 0, fmt.Errorf("%q: expected a size in bytes, such as 4096, 64M or 1.5GiB", text)
	}
	return n, nil
}

// cutSizeUnit splits a size into its number and the bytes in its unit.
func cutSizeUnit(text string) (number string, unit uint64) {
	number = strings.TrimSuffix(strings.TrimSuffix(text, "B"), "i")
	letters := prefixes
	if text == strings.ToLower(text) {
		number = strings.TrimSuffix(strings.TrimSuffix(text, "b"), "i")
		letters = "kmgtp" // e starts an exponent
	}
	if n := len(number); n > 0 {
		if i := strings.IndexByte(letters, number[n-1]); i >= 0 {
			return number[:n-1], 1 << (10 * (i + 1))
		}
	}
	return number, 1
}

// The errors of parseDecimal.
var (
	errNumber = errors.New("not a decimal, or too large")
	errDigits = errors.New("expected at most 19 digits")
)

// parseDecimal multiplies a decimal, such as 1.5 or 2e9, by a unit, and rounds the result down. The result must be less
// than 2^63.
func parseDecimal(text string, unit uint64) (uint64, error) {
	text, exponent := strings.ToLower(text), 0
	if mantissa, power, ok := strings.Cut(text, "e"); ok {
		n, err := strconv.ParseUint(strings.TrimPrefix(power, "+"), 10, 5)
		if err != nil {
			return 0, errNumber
		}
		text, exponent = mantissa, int(n)
	}
	whole, part, _ := strings.Cut(text, ".")
	if !isDigits(whole + part) {
		return 0, errNumber
	}
	part = strings.TrimRight(part, "0")
	digits := strings.TrimLeft(whole+part, "0")
	if len(digits) > 19 || len(part) > 19 {
		return 0, errDigits
	}
	n, err := strconv.ParseUint("0"+digits, 10, 64)
	if err != nil {
		return 0, errNumber
	}
	divisor := uint64(1)
	for range len(part) {
		divisor *= 10
	}
	for range exponent {
		if divisor > 1 {
			divisor /= 10
			continue
		}
		high, low := bits.Mul64(n, 10)
		if high != 0 {
			return 0, errNumber
		}
		n = low
	}
	high, low := bits.Mul64(n, unit)
	if high >= divisor {
		return 0, errNumber
	}
	n, _ = bits.Div64(high, low, divisor)
	if n >= 1<<63 {
		return 0, errNumber
	}
	return n, nil
}

// isDigits reports whether text consists of one or more decimal digits.
func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// durations lists the duration units. Names are matched in order, so a name must precede any name that is a prefix of
// it: ms comes before m.
var durations = []struct {
	name string
	unit time.Duration
}{
	{"ns", time.Nanosecond}, {"us", time.Microsecond}, {"µs", time.Microsecond}, {"μs", time.Microsecond}, {"ms", time.Millisecond},
	{"s", time.Second}, {"m", time.Minute}, {"h", time.Hour}, {"d", 24 * time.Hour},
}

// longest is the longest duration that ParseDuration accepts, about a hundred years. Two such durations can be added
// without an overflow.
const longest = 36_500 * 24 * time.Hour

// ParseDuration parses a duration: 300ms, 1.5s, 1m30s, 7d, or a number of seconds. It accepts whatever
// time.Duration.String returns, except for negative durations. The deterministic, I/O-free packages use it because they
// are not allowed to call time.ParseDuration. A fraction of a nanosecond is rounded down.
func ParseDuration(text string) (time.Duration, error) {
	bad := fmt.Errorf("%q: expected a duration, such as 500ms, 2s or 1m30s", text)
	rest := strings.TrimSpace(text)
	if strings.Trim(rest, "0123456789.") == "" {
		rest += "s"
	}
	var sum time.Duration
	for first := true; first || rest != ""; first = false {
		n := len(rest) - len(strings.TrimLeft(rest, "0123456789."))
		number, after := rest[:n], rest[n:]
		unit := time.Duration(0)
		for _, u := range durations {
			if cut, ok := strings.CutPrefix(after, u.name); ok {
				unit, rest = u.unit, cut
				break
			}
		}
		if unit == 0 {
			return 0, bad
		}
		d, err := parseDecimal(number, uint64(unit))
		if err == errDigits {
			return 0, fmt.Errorf("%q: %w", text, err)
		}
		if err != nil || time.Duration(d) > longest-sum {
			return 0, bad
		}
		sum += time.Duration(d)
	}
	return sum, nil
}

// Flag is the value of a command-line flag, as defined by package pflag.
type Flag interface {
	String() string
	Set(text string) error
	Type() string
}

// DurationFlag is a duration flag that accepts the same formats as ParseDuration.
type DurationFlag struct{ Flag }

// Set parses a duration.
func (f DurationFlag) Set(text string) error {
	d, err := ParseDuration(text)
	if err != nil {
		return err
	}
	return f.Flag.Set(d.String())
}

// ParseMillionths parses a decimal number with at most six decimal places, not counting trailing zeros, and returns its
// value in millionths. The number must be less than 10^12.
func ParseMillionths(s string) (uint64, error) {
	whole, part, _ := strings.Cut(s, ".")
	part = strings.TrimRight(part, "0")
	if whole == "" || !isDigits(whole+part) || len(part) > 6 || len(strings.TrimLeft(whole, "0")) > 12 {
		return 0, fmt.Errorf("%q: expected a number with at most twelve digits before the point, and six decimal places", s)
	}
	return strconv.ParseUint(whole+(part + "000000")[:6], 10, 64)
}
