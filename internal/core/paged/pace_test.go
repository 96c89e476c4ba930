package paged

import (
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

func TestLargeResultsArePaced(t *testing.T) {
	c, large, other := NewCache(1<<30), &wire.Command{Name: "pg ls"}, &wire.Command{Name: "status"}
	for range paceBytes / PageBytes {
		if err := c.Admit(0, large); err != nil {
			t.Fatal(err)
		}
		c.First(0, core.Peer{}, large, make([]byte, PageBytes))
	}
	if err := c.Admit(paceWindow-1, large); err == nil || err.Code != wire.Busy {
		t.Errorf("beyond the limit: got %v, want busy", err)
	}
	if err := c.Admit(0, other); err != nil {
		t.Errorf("another command: %v", err)
	}
	if err := c.Admit(paceWindow, large); err != nil {
		t.Errorf("in the next window: %v", err)
	}
}
