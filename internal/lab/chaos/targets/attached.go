package targets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/lab"
	"zeph/internal/net/cutgate"
)

// Attached is a Target for a lab that is already running. It supports only fault injection, because the Up and Add
// methods need a scenario, which an attached lab does not have.
type Attached struct{ *labTarget }

// Attach returns a Target for an already running lab.
func Attach(l *lab.Lab) *Attached { return &Attached{&labTarget{directory: l.Dir()}} }

// Can returns nil if this lab supports a verb, and otherwise an error that explains why not. The "refuse" verb, which
// rejects connections, requires a lab with a packet filter.
func (t Attached) Can(verb string) error {
	if verb == "cut" || verb == "heal" {
		return nil
	}
	if verb != "refuse" {
		return t.labTarget.Can(verb)
	}
	l, err := t.open()
	if err != nil {
		return err
	}
	return l.CanCut()
}

// Heal removes all partitions, and the faults of zeph chaos cut and delay.
func (t Attached) Heal(ctx context.Context) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	cuts, err := l.Cuts()
	for _, c := range cuts {
		err = errors.Join(err, l.Heal(ctx, c))
	}
	_, errExpiring := cutgate.Dir(l.FaultsDir()).Heal()
	return errors.Join(err, errExpiring)
}

// HealSide removes every partition in which one side consists of exactly the given daemons; see lab.Partitions.
// If there is none, it takes them out of the faults of zeph chaos cut and delay instead.
func (t Attached) HealSide(ctx context.Context, daemons []string) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	cuts, err := l.Cuts()
	if err != nil {
		return err
	}
	side := slices.Sorted(slices.Values(daemons))
	matching := slices.DeleteFunc(lab.Partitions(cuts), func(p lab.Partition) bool { return !slices.Equal(p.Side, side) })
	if len(matching) == 0 {
		if healed, err := cutgate.Dir(l.FaultsDir()).Heal(daemons...); err != nil || len(healed) > 0 {
			return err
		}
		return fmt.Errorf("no partition has %s as its side", strings.Join(daemons, ", "))
	}
	for _, p := range matching {
		for _, c := range p.Cuts {
			err = errors.Join(err, l.Heal(ctx, c))
		}
	}
	return err
}
