package sim

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// The network, each node and the monitors' log have their own dice, so that one more message or disk access changes no
// later delay.

func (w *World) random() *core.Rand { return w.dice.At(w.now) }
func (n *Node) random() *core.Rand  { return n.dice.At(n.w.now) }
func (l *Log) random() *core.Rand   { return l.dice.At(l.w.now) }

// randomFor returns the generator for a message on a link, which is valid until the next call. It does not even depend on
// the other messages of the same instant.
func (w *World) randomFor(from, to *Node, c wire.Class) *core.Rand {
	w.linkRand.Reseed(3*from.dice.Key()+to.dice.Key()+uint64(c), uint64(w.now)) // the factor tells the directions apart
	return &w.linkRand
}
