package faults

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// restoreAll runs the undo functions in the order they were registered, even if one fails. For each key passed to
// restoreOnce, it runs only the first undo function.
func TestRestoreAll(t *testing.T) {
	t.Parallel()
	var o operator
	var done []string
	restore := func(name string) undoFunc {
		return func(context.Context) error {
			done = append(done, name)
			return errors.New(name)
		}
	}
	o.restoreLater(restore("a"))
	o.restoreOnce("weight", restore("original"))
	o.restoreOnce("weight", restore("changed"))
	o.restoreLater(restore("b"))
	if err := o.restoreAll(t.Context()); fmt.Sprint(done) != "[a original b]" || err == nil {
		t.Errorf("restored %v: %v", done, err)
	}
	if err := o.restoreAll(t.Context()); err != nil {
		t.Errorf("restored twice: %v", err)
	}
}

func TestBalancerIsRestored(t *testing.T) {
	t.Parallel()
	o := &operator{client: zephtest.Start(t, 1, 1).Client()}
	for was, step := range map[string]string{"on": "off", "off": "on"} {
		must(t, o.command(t.Context(), "balancer "+was, nil))
		for range 2 {
			_, err := o.takeStep(t.Context(), &scenario.Step{Do: "balancer", To: step}, &scenario.Layout{})
			must(t, err)
		}
		must(t, o.restoreAll(t.Context()))
		b, err := targets.Query[status.Balancer](t.Context(), o.client, "balancer status", nil)
		must(t, err)
		if b.Active != (was == "on") {
			t.Errorf("the balancer was %s, and is %s", was, b.State)
		}
	}
}
