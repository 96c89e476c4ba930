package clustercmd

import "testing"

func TestSameSetting(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"1m0s", "60s", true}, {"1m", "60s", true}, {"60", "1m", true}, {"1m", "1048576", false},
		{"67108864", "64M", true}, {"262144", "256k", true}, {"1e9", "1000000000", true}, {"1", "2", false},
		{"0.33", "0.330", true}, {"0.33", "0.5", false}, {"clients", "clients", true}, {"clients", "balanced", false},
	} {
		if sameSetting(c.a, c.b) != c.same || sameSetting(c.b, c.a) != c.same {
			t.Errorf("%q and %q: want %v", c.a, c.b, c.same)
		}
	}
}
