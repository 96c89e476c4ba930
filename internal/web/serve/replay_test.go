package serve

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

func TestTaken(t *testing.T) {
	t.Parallel()
	var steps taken
	now := time.Now()
	for i := range maxSteps + 2 {
		steps.add(scenario.Step{Do: "kill"}, now.Add(time.Duration(i)*time.Second))
	}
	list := steps.list()
	if last := list[len(list)-1].At; len(list) != maxSteps || list[0].At != firstStep || last != firstStep+(maxSteps-1)*time.Second {
		t.Errorf("%d steps, from %v to %v", len(list), list[0].At, last)
	}
}

func TestHealedFaultsLoseTheirExpiry(t *testing.T) {
	var steps taken
	began := time.Now()
	for at, text := range []string{
		`{"do":"cut","on":"osd.1","for":1}`, `{"do":"delay","on":"osd.1","by":1,"for":600000000000}`,
		`{"do":"cut","on":"osd.2","for":600000000000}`, `{"do":"heal","on":"osd.1"}`,
	} {
		step, err := readStep(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		steps.add(*step, began.Add(time.Duration(at)*time.Second))
	}
	if got := steps.list(); got[0].For != 1 || got[1].For != 0 || got[2].For != 10*time.Minute {
		t.Errorf("got %v", got)
	}
}
