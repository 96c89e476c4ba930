package scenario

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"zeph/internal/text/units"
)

// Percent is a percentage, stored in hundredths of a percent.
type Percent int

// UnmarshalText parses a percentage with at most two decimal places, such as "99 %", "99.5%" or "30". A number
// above 0 and up to 1 needs its percent sign.
func (p *Percent) UnmarshalText(text []byte) error {
	if err := units.CheckShare(string(text)); err != nil {
		return err
	}
	const hundredth = million / 100
	n, err := units.ParseMillionths(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(string(text)), "%")))
	if err != nil || n%hundredth != 0 || n > 100*million {
		return fmt.Errorf("%q: expected a share from 0 to 100 %%, with at most two decimal places", text)
	}
	*p = Percent(n / hundredth)
	return nil
}

// withPercentSign adds the sign to a share that ends text, if that share is ambiguous. Up to release 0.12, such a share
// was a percentage.
func withPercentSign(text string) string {
	if words := strings.Fields(text); len(words) > 0 && units.CheckShare(words[len(words)-1]) != nil {
		return text + " %"
	}
	return text
}

// String returns the form that UnmarshalText parses.
func (p Percent) String() string {
	if p%100 == 0 {
		return strconv.Itoa(int(p/100)) + " %"
	}
	return fmt.Sprintf("%d.%02d", p/100, p%100) + " %"
}

// Fraction formats the percentage for the cluster's settings, as a decimal number from 0 to 1.
func (p Percent) Fraction() string { return fmt.Sprintf("%d.%04d", p/100_00, p%100_00) }

// MarshalText returns the same as String.
func (p Percent) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// longestDuration is the maximum duration allowed in a scenario. It is longer than any real run, but small enough that
// adding durations cannot overflow.
const longestDuration = 10_000 * time.Hour

// ParseDuration parses a duration in a scenario; see units.ParseDuration.
func ParseDuration(text string) (time.Duration, error) {
	d, err := units.ParseDuration(text)
	if err == nil && d > longestDuration {
		err = fmt.Errorf("%q: expected at most %v", text, longestDuration)
	}
	return d, err
}

// unknownWord returns an error for a word that is not among names. The error suggests a similar name, or else lists all
// the names.
func unknownWord(what, word string, names []string) error {
	err := fmt.Errorf("%s %q: expected one of: %s", what, word, strings.Join(names, ", "))
	if near := Nearest(word, names); near != "" {
		return fmt.Errorf("%s %q: did you mean %s?", what, word, near)
	}
	return err
}

// Nearest returns the candidate that the user most likely meant by word, or "". It prefers the first candidate that
// starts with word. Otherwise it returns the candidate with the smallest edit distance, provided that the distance is
// at most two and at most half the word's length, rounded up.
func Nearest(word string, candidates []string) string {
	best, fewest := "", min(2, (len(word)+1)/2)+1
	for _, c := range candidates {
		if len(word) > 1 && strings.HasPrefix(c, word) {
			return c
		}
		if errs := distance(strings.ToLower(word), strings.ToLower(c)); errs < fewest {
			best, fewest = c, errs
		}
	}
	return best
}

// distance returns the number of typos between a and b. A typo adds, drops or changes a byte, or swaps two neighbors.
func distance(a, b string) int {
	var before, above []int // the rows for the two previous bytes of a
	for i := range len(a) + 1 {
		row := make([]int, len(b)+1)
		for j := range row {
			switch {
			case i == 0 || j == 0:
				row[j] = i + j
			case a[i-1] == b[j-1]:
				row[j] = above[j-1]
			default:
				row[j] = 1 + min(above[j-1], above[j], row[j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					row[j] = min(row[j], 1+before[j-2])
				}
			}
		}
		before, above = above, row
	}
	return above[len(b)]
}
