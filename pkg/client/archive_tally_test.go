package client

import (
	"errors"
	"fmt"
	"testing"
)

func TestNewClusterStopsAnArchive(t *testing.T) {
	keepGoing := &tally{done: func(error) error { return nil }}
	if err := keepGoing.add(fmt.Errorf("put: %w", ErrNewCluster), nil); !errors.Is(err, ErrNewCluster) {
		t.Errorf("got %v, want ErrNewCluster", err)
	}
}
