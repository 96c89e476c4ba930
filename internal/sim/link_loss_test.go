//go:build !js

package sim

import (
	"testing"
	"time"

	"zeph/internal/core"
)

// Lost messages arrive in order with the next retransmission, whose timeout backs off.
func TestLossDelaysInOrder(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for lossy, arrival := range map[time.Duration]time.Duration{100 * ms: 200 * ms, 700 * ms: 1400 * ms, 1600 * ms: 2400 * ms} {
		var w *World
		c := newContract(t, func(cores [2]core.Core) contractNetwork {
			n := newSimulatedNetwork(1, cores)
			w = n.(simulatedNetwork).World
			return n
		})
		start := w.now
		w.dropPackets(w.nodes[dialler], w.nodes[listener], 100_00)
		c.call("a", 2)
		w.Run(start + lossy)
		w.HealAll()
		c.call("b", 3)
		w.Run(start + arrival - 30*ms)
		c.want(listener, "")
		w.Run(start + arrival + 30*ms)
		c.want(listener, "a, b")
	}
}

// The shipped study shows its trade-off.
func TestLossTradesDetectionForFalseAlarms(t *testing.T) {
	t.Parallel()
	measure := func(grace time.Duration) (falseAlarms int, detection time.Duration) {
		s := shippedScenario(t, "lossy-heartbeats")
		s.Grace, s.Lease = grace, 0
		d := mustPass(t, Options{Seed: 1, Scenario: s, Measure: true}).Measured.Detection
		return d.LiveMarkedDown, d.Delay
	}
	many, soon := measure(time.Second)
	few, late := measure(4 * time.Second)
	if many <= few || soon >= late {
		t.Errorf("false alarms and detection: %d and %v with a short grace, %d and %v with a long one", many, soon, few, late)
	}
}
