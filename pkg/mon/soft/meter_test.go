package soft

import (
	"testing"
	"time"
)

// TestAverageIgnoresCrumbs checks that a few small objects do not produce a rate. At 8 bytes per second, the next
// change would be estimated to take months.
func TestAverageIgnoresCrumbs(t *testing.T) {
	t.Parallel()
	var a average
	for second := range 10 {
		a.add(time.Duration(second)*time.Second, 8)
	}
	if rate := a.rate(); rate != 0 {
		t.Errorf("after 80 bytes the rate is %d", rate)
	}
	for second := 10; second < 20; second++ {
		a.add(time.Duration(second)*time.Second, 10<<20)
	}
	if rate := a.rate(); rate != 10<<20 {
		t.Errorf("after 100 MiB in 10 seconds, and 80 bytes in 10 others, the rate is %d", rate)
	}
}
