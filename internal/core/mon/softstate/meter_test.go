package softstate

import (
	"testing"
	"time"
)

// TestAverageIgnoresCrumbs checks that moving a few tiny objects does not yield a transfer rate. A rate of 8 bytes per
// second would give the next data movement an ETA of months.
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
