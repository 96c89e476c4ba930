package placement

import "zeph/pkg/crush"

//lint:ignore SA1019 the deprecated field Event.Judgement has this type
type judgement = crush.Judgement

func judgementOf(d crush.Decision) *judgement {
	return &judgement{Position: d.Position, Leaf: d.Leaf, Item: d.Item, Verdict: d.Outcome}
}
