package scenario

import (
	"encoding"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/numbertest"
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
			Parse: unmarshalNumber[Percent], Units: map[string]int64{"%": 100, " %": 100},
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

func TestBareShares(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ form, share, advice string }{
		{"workload: {hot: %s}", "1", "write 100% or 1%"},
		{"workload: {reads: %s}", "0.7", "write 70% or 0.7%"},
		{"workloads: [{name: web, reads: %s}]", "0.07", "write 7% or 0.07%"},
		{"steps: [{do: drop, osd: 1, loss: %s}]", "0.2", "write 20% or 0.2%"},
		{"steps: [{do: fill, osd: 1, to: %s}]", "1.0", "write 100% or 1%"},
		{"expect: [available at least %s]", "0.99", "write 99% or 0.99%"},
		{"expect: [available at most %s]", "0.5", "write 50% or 0.5%"},
	} {
		bare := fmt.Appendf(nil, test.form, test.share)
		if _, err := Parse("", bare); err == nil || !strings.Contains(err.Error(), test.advice) {
			t.Errorf("%s: got %v, want %q", bare, err, test.advice)
		}
		signed, err := Parse("", fmt.Appendf(nil, test.form, test.share+" %"))
		if err != nil {
			t.Fatal(err)
		}
		stored, err := ParseStored("", bare)
		if err != nil || !slices.Equal(stored.Format(), signed.Format()) {
			t.Fatalf("%s has not kept its meaning as a stored file: %v", bare, err)
		}
		if _, err := Parse("", stored.Format()); err != nil {
			t.Errorf("%s is written in a form that is rejected: %v", bare, err)
		}
	}
	const clear = "settings: {target_max_misplaced_ratio: 0.2}\nworkload: {append: 20, cas: 0}"
	if s, err := Parse("", []byte(clear)); err != nil || s.MaxMisplaced != 20_00 || s.Workload.Append != 20_00 {
		t.Errorf("got %+v, %v", s, err)
	}
	var step Step // as the web UI sends it
	if err := json.Unmarshal([]byte(`{"do": "drop", "loss": "0.2"}`), &step); err == nil {
		t.Errorf("a bare share in JSON is read as %v", step.Loss)
	}
}
