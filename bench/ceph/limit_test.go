package main

import (
	"testing"
	"time"
)

func TestReadLimit(t *testing.T) {
	for d := 10 * time.Millisecond; ; d *= 2 { // a busy machine may complete nothing in a short run
		limit, err := measureLimit(t.Context(), row{"read", 1 << 20, 3}, false, d)
		if err != nil || d > time.Minute {
			t.Fatalf("no limit after %v: %v", d, err)
		}
		if limit > 0 {
			return
		}
	}
}
