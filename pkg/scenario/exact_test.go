package scenario

import (
	"encoding"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/numbertest"
)

func unmarshalNumber[T ~int | ~int64, P interface {
	*T
	encoding.TextUnmarshaler
}](text string) (int64, error) {
	var n T
	err := P(&n).UnmarshalText([]byte(text))
	return int64(n), err
}

func TestNumbersAreExact(t *testing.T) {
	t.Parallel()
	for name, p := range map[string]numbertest.Parser{
		"Percent": {
			Parse: unmarshalNumber[Percent], Units: map[string]int64{"": 100, "%": 100, " %": 100},
			Max: 100_00, Places: 2, Precision: "two decimal places",
		},
		"Decimal": {
			Parse: unmarshalNumber[Decimal], Units: map[string]int64{"": million},
			Max: 1e18 - 1, Places: 6, Precision: "six decimals",
		},
		"Frequency": {
			Parse: unmarshalNumber[Frequency], Units: map[string]int64{"": million, "/s": million},
			Min: 1000, Max: int64(maxFrequency), Places: 6, Precision: "six decimals",
		},
		"ratio as a percentage": {
			Parse: parseRatio, Units: map[string]int64{" %": 100}, Max: 100_00, Places: 2, Precision: "two decimal places",
		},
		"ratio as a fraction": {
			Parse: func(text string) (int64, error) {
				if n, err := unmarshalNumber[Decimal](text); err == nil && n > million { // it is read as a percentage
					return 0, fmt.Errorf("above 1 with more than four decimal places")
				}
				return parseRatio(text)
			},
			Units: map[string]int64{"": 100_00}, Max: 100_00, Places: 4, Precision: "four decimal places",
		},
	} {
		t.Run(name, func(t *testing.T) { numbertest.Check(t, p) })
	}
}

func parseRatio(text string) (int64, error) {
	var p Percent
	err := p.parseRatio(text)
	return int64(p), err
}

func TestSharesInFiles(t *testing.T) {
	t.Parallel()
	const drop = "steps: [{at: 1s, do: drop, osd: 1, loss: %s}]"
	s, err := Parse("", fmt.Appendf(nil, drop, "0.100 %"))
	if err != nil || s.Steps[0].LostShare() != 10 {
		t.Errorf("0.100 %%: %+v, %v", s, err)
	}
	for _, text := range []string{
		fmt.Sprintf(drop, "0.005 %"),
		"steps: [{at: 1s, do: fill, osd: 1, to: 90.005 %}]",
		"settings: {mon_osd_min_up_ratio: 0.005 %}",
		"expect: [available at least 99.005 %]",
	} {
		if _, err := Parse("", []byte(text)); err == nil || !strings.Contains(err.Error(), "two decimal places") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestBareSharesGetAWarning(t *testing.T) {
	t.Parallel()
	var got []string
	for _, w := range Warnings([]byte(`
settings: {target_max_misplaced_ratio: 0.2, mon_osd_min_up_ratio: 0.2}
workload: {hot: 1, append: 20, cas: 0, remove: 0.5 %}
steps:
  - {at: 1s, do: drop, osd: 1, loss: 0.2}
expect: [available at least 0.99, healthy within 1s]
`)) {
		text, _, _ := strings.Cut(w.Text, ";")
		got = append(got, fmt.Sprintf("%d: %s", w.Line, text))
	}
	want := []string{
		"3: hot: 1 means 1 %, not 100 %",
		"5: loss: 0.2 means 0.20 %, not 20 %",
		"6: expect: available at least 0.99 means 0.99 %, not 99 %",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
