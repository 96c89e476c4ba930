package workload

import "testing"

func TestBodySize(t *testing.T) {
	for _, value := range []string{"s.1;", "w0.1.1.17;", "r3.2.0.4711;", "end.3;"} {
		if got := BodySize(value); got != len(ValueBody(value)) {
			t.Errorf("%s: size %d, want %d", value, got, len(ValueBody(value)))
		}
	}
}
