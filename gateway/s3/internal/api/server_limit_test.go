package api

import "testing"

func TestRequestsFitInMemory(t *testing.T) {
	for memory, want := range map[int64]int{0: maxRequests, 1 << 20: minRequests, 384 << 20: 512, 1 << 40: maxRequests} {
		if got := (&Config{Memory: memory}).requests(); got != want {
			t.Errorf("%d bytes: got %d requests, want %d", memory, got, want)
		}
	}
}
