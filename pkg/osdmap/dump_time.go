package osdmap

import (
	"fmt"
	"strconv"
	"strings"
)

// parseTime reads a time such as 2026-11-22T06:51:15.587580+0000, with any offset from UTC. A time without an offset is
// in UTC. "0.000000" means unset and is read as 0.
func parseTime(s string) (UnixMilli, bool) {
	if s == "0.000000" {
		return 0, true
	}
	const date = len("2026-11-22")
	offset := 0 // minutes east of UTC
	if i := strings.LastIndexAny(s, "+-Z"); i > date {
		var ok bool
		if offset, ok = parseOffset(s[i:]); !ok {
			return 0, false
		}
		s = s[:i]
	}
	s, fraction, _ := strings.Cut(strings.Replace(s, " ", "T", 1), ".")
	var year, month, day, hour, minute, second int
	if n, err := fmt.Sscanf(s, "%4d-%2d-%2dT%2d:%2d:%2d", &year, &month, &day, &hour, &minute, &second); n != 6 || err != nil {
		return 0, false
	}
	milli, err := strconv.ParseUint((fraction + "000")[:3], 10, 16)
	if err != nil || strings.Trim(fraction, "0123456789") != "" || year < 1970 || month < 1 || month > 12 {
		return 0, false
	}
	return UnixMilli(((daysSince1970(year, month, day)*24+hour)*60+minute-offset)*60+second)*1000 + UnixMilli(milli), true
}

// Timestamp formats a time as Ceph does, in UTC. The zero time means unset and is formatted as "0.000000".
func (t UnixMilli) Timestamp() string {
	if t <= 0 {
		return noTime
	}
	const dayLength = 24 * 60 * 60 * 1000
	year, month, day := dateOf(int(t / dayLength))
	ms := int(t % dayLength)
	return fmt.Sprintf("%04d-%02d-%02dT%02d:%02d:%02d.%03d000+0000", year, month, day, ms/3600_000, ms/60_000%60, ms/1000%60, ms%1000)
}

// parseOffset reads an offset such as Z, +0200 or -05:30, and returns it in minutes.
func parseOffset(s string) (minutes int, ok bool) {
	if s == "Z" {
		return 0, true
	}
	n, err := strconv.ParseUint(strings.Replace(s[1:], ":", "", 1), 10, 16)
	minutes = int(n/100*60 + n%100)
	if s[0] == '-' {
		minutes = -minutes
	}
	return minutes, err == nil && len(s) >= len("+0000") && n <= 1500 && n%100 < 60
}

// before1970 is the number of days from 0000-03-01 to 1970-01-01.
const before1970 = 719468

// daysSince1970 returns the number of days from 1970-01-01 to a date. It treats March as the first month, so that a
// leap day is the last day of its year. In that calendar, month lengths repeat in a five-month cycle of 153 days.
func daysSince1970(year, month, day int) int {
	if month -= 3; month < 0 {
		month += 12
		year--
	}
	return year*365 + year/4 - year/100 + year/400 + (153*month+2)/5 + day - 1 - before1970
}

// dateOf returns the date that is the given number of days after 1970-01-01. It is the inverse of daysSince1970, and
// also counts years from March.
func dateOf(days int) (year, month, day int) {
	days += before1970
	const days400 = 146097 // days in 400 years
	era, rest := days/days400, days%days400
	year = (rest - rest/1460 + rest/36524 - rest/146096) / 365
	rest -= year*365 + year/4 - year/100
	month = (5*rest + 2) / 153
	day = rest - (153*month+2)/5 + 1
	year += 400 * era
	if month += 3; month > 12 {
		return year + 1, month - 12, day
	}
	return year, month, day
}
