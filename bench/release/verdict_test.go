package main

import "testing"

func TestVerdict(t *testing.T) {
	f := figure{floor: 10}
	for name, c := range map[string]struct {
		values pairs
		want   verdict
	}{
		"both zero":                   {pairs{{0}, {0}}, noWorse},
		"better":                      {pairs{{10}, {900}}, noWorse},
		"percents":                    {pairs{{1900}, {1000}}, noWorse},
		"a factor of a small value":   {pairs{{9}, {1}}, noWorse},
		"something instead of zero":   {pairs{{10}, {0}}, suspicious},
		"twice":                       {pairs{{40, 40}, {20, 20}}, suspicious},
		"three times":                 {pairs{{40, 900, 60}, {20, 10, 30}}, worse},
		"an outlier":                  {pairs{{900, 21}, {20, 20}}, notRepeated},
		"two outliers":                {pairs{{900, 900, 21}, {20, 20, 20}}, notRepeated},
		"the baseline varies as much": {pairs{{40, 200, 40}, {20, 50, 20}}, notRepeated},
	} {
		if got := f.verdict(c.values); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
