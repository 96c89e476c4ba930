package objectcmd

import (
	"errors"
	"fmt"
	"testing"

	"zeph/pkg/client"
)

func TestNewClusterStopsTheCommand(t *testing.T) {
	fails := &failures{of: 2}
	if err := fails.add(fmt.Errorf("put: %w", client.ErrNewCluster)); !errors.Is(err, client.ErrNewCluster) {
		t.Errorf("got %v, want ErrNewCluster", err)
	}
}
