package watch

import (
	"fmt"
	"testing"
)

// A PG that the monitors list as peering counts as active only if its primary says so, and never as clean.
func TestPrimariesCorrectPeering(t *testing.T) {
	pgs := map[string]string{"1.0": "peering", "1.1": "activating+remapped", "1.2": "peering", "1.3": "down"}
	if ids := peeringPGs(pgs); len(ids) != 3 {
		t.Errorf("asks about %v", ids)
	}
	markActive(pgs, map[string]string{"1.0": "active+clean", "1.1": "activating", "1.2": "unknown"})
	if got := fmt.Sprint(pgs); got != "map[1.0:active 1.1:activating+remapped 1.2:peering 1.3:down]" {
		t.Error(got)
	}
}

func TestBlockedPGsStayBlocked(t *testing.T) {
	pgs := map[string]string{"1.0": "peering", "1.1": "peering", "1.2": "peering"}
	markActive(pgs, map[string]string{"1.0": "active+clean+wait", "1.1": "active+laggy", "1.2": "active+recovery_wait"})
	if got := fmt.Sprint(pgs); got != "map[1.0:active+wait 1.1:active+laggy 1.2:active]" {
		t.Error(got)
	}
}
