package client

import (
	"context"

	"zeph/pkg/client/internal/archive"
	"zeph/pkg/wire"
)

// ImportHalf leaves an object as an import does that crashes after its first write.
func (p Pool) ImportHalf(ctx context.Context, name string) error {
	w := &objectWriter{p: p, o: &archive.Object{Name: name, Modified: 1234}}
	w.replace(new(head))
	w.add(ctx, withName(wire.StepSetOmap, "half", nil))
	w.send(ctx, false)
	return w.err
}

// LoseChunk removes the second chunk of a striped object.
func (p Pool) LoseChunk(ctx context.Context, name string) error {
	h, _, err := p.readHead(ctx, name)
	if err == nil {
		_, _, err = p.chunks().write(ctx, wire.PieceName(h.manifest.Generation, 1, name), step(wire.StepRemove))
	}
	return err
}
