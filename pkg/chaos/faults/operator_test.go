package faults

import (
	"context"
	"errors"
	"fmt"
	"testing"
)

// Changes are restored in order, even after an error. Only the first change for each key is restored.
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
