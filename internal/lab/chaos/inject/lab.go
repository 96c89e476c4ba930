package inject

import (
	"context"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/net/cutgate"
)

// ForLab returns the Injector of a lab.
func ForLab(l *lab.Lab) *Injector { return &Injector{l.FaultList(), labPlatform{l}, gate.UpdateLab} }

type labPlatform struct{ lab *lab.Lab }

func (p labPlatform) daemons(context.Context) ([]Daemon, error) {
	list, err := p.lab.List()
	var all []Daemon
	for i := range list {
		d := &list[i]
		all = append(all, Daemon{d.Name, d.Location, d.State == lab.Running || d.State == lab.Paused})
	}
	return all, err
}

func (p labPlatform) faults(ctx context.Context) ([]cutgate.Fault, error) {
	if err := p.lab.SyncFaults(ctx); err != nil {
		return nil, err
	}
	return p.lab.Faults()
}

func (p labPlatform) can(verb string) error {
	switch verb {
	case cutgate.Slow, cutgate.Stick:
		return lab.CanHang()
	case cutgate.Refuse:
		return p.lab.CanCut()
	}
	return nil
}

func (p labPlatform) inject(ctx context.Context, f cutgate.Fault) error {
	if f.Verb == cutgate.Refuse {
		return p.lab.Cut(ctx, lab.Cut{Daemon: f.Side[0], From: f.From, Refuse: true})
	}
	return p.lab.Inject(ctx, f)
}

func (p labPlatform) undo(ctx context.Context, f cutgate.Fault) error { return p.lab.Undo(ctx, f) }
