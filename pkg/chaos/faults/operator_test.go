package faults

import (
	"context"
	"errors"
	"fmt"
	"testing"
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
