package figures

import "testing"

func TestNumbers(t *testing.T) {
	for n, want := range map[float64]string{0: "0.00", 9.994: "9.99", 9.996: "10.0", 99.96: "100", 999.4: "999", 999.6: "1.00 k", 1e6: "1.00 M", 12345: "12.3 k", 999600: "1.00 M"} {
		if got := PerSecond(n); got != want {
			t.Errorf("%v: %s, expected %s", n, got, want)
		}
	}
}
