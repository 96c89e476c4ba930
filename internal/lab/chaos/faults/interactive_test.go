package faults

import (
	"context"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// Undoing a step still works long after the request that triggered the step has finished.
func TestInteractiveUndoLater(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 4)
	osdsIn := func() int {
		var s status.Status
		c.Command(&s, "status", nil)
		return s.OSDs.In
	}
	request, end := context.WithCancel(t.Context())
	undo, err := new(Interactive).Take(request, &scenario.Step{Do: "out", OSD: []string{"1"}}, c.Client(), "")
	if end(); err != nil || osdsIn() != 3 {
		t.Fatalf("out: %v, %d OSDs are in", err, osdsIn())
	}
	if err := undo(t.Context()); err != nil || osdsIn() != 4 {
		t.Errorf("undo: %v, %d OSDs are in", err, osdsIn())
	}
}
