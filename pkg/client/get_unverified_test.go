package client

import (
	"bytes"
	"testing"

	"github.com/cespare/xxhash/v2"
)

// TestUnverifiedDataIsNotDelivered checks the end-to-end verification of protocol rule 8.3 without an OSD, which sends
// unverified data only on some kernels.
func TestUnverifiedDataIsNotDelivered(t *testing.T) {
	for _, tt := range []struct {
		received, want string
		err            error
	}{
		{"stored", "stored", nil},
		{"stoned", "", errUnverified},
	} {
		var got bytes.Buffer
		g := &getAttempt{w: &got, h: &head{sum: sumOf([]byte("stored"))}, sum: xxhash.New(), verifies: true}
		err := g.deliverWhole(answer{parts: [][]byte{[]byte(tt.received)}, unverified: true})
		if got.String() != tt.want || err != tt.err {
			t.Errorf("received %q: delivered %q, error %v; want %q, error %v", tt.received, &got, err, tt.want, tt.err)
		}
	}
}
