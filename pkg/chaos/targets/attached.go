package targets

import (
	"context"
	"errors"
	"slices"

	"zeph/pkg/lab"
)

// Attached is a Target for an already running lab. It can only inject faults, because Up and Add need a scenario.
type Attached struct{ *labTarget }

// Attach returns a Target for an already running lab.
func Attach(l *lab.Lab) *Attached { return &Attached{&labTarget{folder: l.Dir()}} }

// Can returns nil if this lab supports a verb, and otherwise an error that explains why not. Partitions work only if
// the lab was started with support for them.
func (t Attached) Can(verb string) error {
	if !slices.Contains([]string{"cut", "refuse", "heal"}, verb) {
		return t.labTarget.Can(verb)
	}
	l, err := t.open()
	if err != nil {
		return err
	}
	return l.CanCut()
}

// Heal removes all partitions.
func (t Attached) Heal(ctx context.Context) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	cuts, err := l.Cuts()
	for _, c := range cuts {
		err = errors.Join(err, l.Heal(ctx, c))
	}
	return err
}
