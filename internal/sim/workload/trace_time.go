package workload

import (
	"math"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
)

// absoluteTime is the time from which the first row is taken for a date, and so becomes the start of the trace.
const absoluteTime = 365 * 24 * time.Hour

// longestTrace keeps sums of times far from overflow.
const longestTrace = time.Duration(math.MaxInt64 / 4)

// clock converts the times of a trace to durations since its start.
type clock struct {
	unit    time.Duration // of plain numbers
	started bool
	ticks   int64         // the start, if times are plain numbers; in nanoseconds, a Windows file time would overflow
	origin  time.Duration // the start, in any notation
}

// parse returns the time of a row. It is negative if the row is before a first row that has a date.
func (c *clock) parse(text string) (time.Duration, bool) {
	first := !c.started
	c.started = true
	whole, part, _ := strings.Cut(withoutExponent(strings.Replace(text, ",", ".", 1)), ".")
	if !isNumber(whole) || (part != "" && !isNumber(part)) {
		at, ok := parseTime(text)
		if ok && whole == "" && isNumber(part) { // such as .5
			at, ok = scale(at, uint64(c.unit), uint64(time.Second))
		}
		if first && at >= absoluteTime {
			c.ticks, c.origin = int64(at/c.unit), at%c.unit
		}
		return at - c.origin - time.Duration(c.ticks)*c.unit, ok && c.ticks <= int64(math.MaxInt64/c.unit)
	}
	ticks, err := strconv.ParseInt(whole, 10, 64)
	var fraction time.Duration
	if part != "" {
		billionths, _ := strconv.Atoi((part + "00000000")[:9])
		fraction, _ = scale(c.unit, uint64(billionths), uint64(time.Second))
	}
	if first && ticks >= int64(absoluteTime/c.unit) {
		c.ticks, c.origin = ticks, fraction
	}
	// In seconds, a date beyond the range of a duration must really be in a smaller unit.
	most := int64(longestTrace / c.unit)
	ok := err == nil && ticks-c.ticks <= most && c.ticks-ticks <= most && (c.unit < time.Second || ticks <= 4*most)
	return time.Duration(ticks-c.ticks)*c.unit + fraction - c.origin, ok
}

func isNumber(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return text != ""
}

// scale returns d times a fraction, and whether the result is at most longestTrace.
func scale(d time.Duration, times, over uint64) (time.Duration, bool) {
	high, low := bits.Mul64(uint64(d), times)
	if high >= over {
		return longestTrace, false
	}
	result, _ := bits.Div64(high, low, over)
	return time.Duration(min(result, uint64(longestTrace))), result <= uint64(longestTrace)
}

// isoTime converts the time of an access log, such as 06/Feb/2019:00:00:38 +0000, to ISO 8601. It leaves other text as
// it is.
func isoTime(text string) string {
	if len(text) < 20 || text[2] != '/' || text[6] != '/' || text[11] != ':' {
		return text
	}
	month := strings.Index("Jan/Feb/Mar/Apr/May/Jun/Jul/Aug/Sep/Oct/Nov/Dec/", text[3:7])
	if month < 0 {
		return text
	}
	return text[7:11] + "-" + strconv.Itoa(101 + month/4)[1:] + "-" + text[:2] + "T" + text[12:]
}

var timestamp = regexp.MustCompile(
	`^(19[7-9]\d|2[01]\d\d)-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])[T ]([01]?\d|2[0-3]):([0-5]\d):([0-6]\d(?:\.\d+)?) ?(?:Z|UTC|([+-]\d\d):?(\d\d)?)?$`)

// withoutExponent spells out a number as Python and spreadsheets print it, such as 5e-05. It leaves other text as it
// is, including a large number that has been rounded, such as 1.28E+17.
func withoutExponent(text string) string {
	at := strings.IndexAny(text, "eE")
	if at < 0 {
		return text
	}
	whole, part, _ := strings.Cut(text[:at], ".")
	power, err := strconv.ParseInt(text[at+1:], 10, 8)
	const mostZeros = 3
	digits, point := whole+part, len(whole)+int(power)
	switch {
	case err != nil || !isNumber(digits) || point > len(digits)+mostZeros:
		return text
	case point <= 0:
		return "0." + strings.Repeat("0", -point) + digits
	case point >= len(digits):
		return digits + strings.Repeat("0", point-len(digits))
	}
	return digits[:point] + "." + digits[point:]
}

// parseTime parses a number of seconds, a duration, or a timestamp, which it counts from 1970.
func parseTime(text string) (time.Duration, bool) {
	text = withoutExponent(strings.Replace(isoTime(text), ",", ".", 1)) // with a decimal comma
	if d, err := units.ParseDuration(text); err == nil {
		return d, true
	}
	number := func(s string) int { n, _ := strconv.Atoi(s); return n } // the patterns allow only numbers, or nothing
	if whole, part, _ := strings.Cut(text, "."); len(part) > 9 && strings.Trim(whole+part, "0123456789") == "" {
		text = whole + "." + part[:9]
	}
	m := timestamp.FindStringSubmatch(text)
	if m == nil {
		d, err := units.ParseDuration(text)
		return d, err == nil
	}
	// Count months from March, so that a leap day is the last day of its year.
	month := (number(m[2]) + 9) % 12
	year := number(m[1]) - month/10
	const daysTo1970 = 719469
	days := 365*year + year/4 - year/100 + year/400 + (153*month+2)/5 + number(m[3]) - daysTo1970
	zone := 60*number(m[7]) + number(m[7][:min(1, len(m[7]))]+m[8])
	seconds, err := units.ParseDuration(m[6])
	return time.Duration((days*24+number(m[4]))*60+number(m[5])-zone)*time.Minute + seconds, err == nil
}
