package placement

import "zeph/pkg/crush"

func judgementOf(d crush.Decision) *crush.Judgement {
	return &crush.Judgement{Position: d.Position, Leaf: d.Leaf, Item: d.Item, Verdict: d.Outcome}
}
