package workload

import "testing"

func TestBodySize(t *testing.T) {
	for _, value := range []string{"s.1;", "w0.1.1.17;", "r3.2.0.4711;", "end.3;"} {
		if got := BodySize(value); got != len(ValueBody(value)) {
			t.Errorf("%s: size %d, want %d", value, got, len(ValueBody(value)))
		}
	}
}

// A large value is 1 MiB long, and a reader verifies every byte.
func TestLargeValue(t *testing.T) {
	const value = largePrefix + "w0.1.0.1;"
	data := ValueBody(value)
	if len(data) < 1<<20 || len(data) != BodySize(value) || ReadValue("reg.0", data) != value {
		t.Errorf("%d bytes, which are read as %s", len(data), ReadValue("reg.0", data))
	}
	if data[len(data)-1]++; ReadValue("reg.0", data) == value {
		t.Error("a wrong byte is not noticed")
	}
}
