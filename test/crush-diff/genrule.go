package main

import (
	"fmt"

	"zeph/pkg/crush"
)

// rules generates two rules of each shape. Every rule emits devices rather than buckets, because crushtool counts
// mappings per device and a bucket id would be an out-of-range index.
func (c *testCase) rules() {
	clear(c.shapes)
	id := crush.RuleID(0)
	for shape := range numShapes {
		for range 2 {
			c.count = c.between(2, 5)
			if c.chance(30) {
				c.count = c.between(1, 12)
			}
			c.m.Rules = append(c.m.Rules, crush.Rule{
				ID:   id,
				Name: fmt.Sprintf("rule%d", id),
				Type: []crush.RuleType{crush.Replicated, crush.Erasure}[c.rand.IntN(2)],

				// crushtool tests this range of replica counts if the command line specifies none.
				MinSize: c.count,
				MaxSize: c.count,
				Steps:   c.steps(shape),
			})
			c.shapes[id] = shape
			id += crush.RuleID(c.between(1, 3))
		}
	}
}

func (c *testCase) steps(shape int) []crush.Step {
	steps := c.settings(nil)
	switch {
	case shape != multiStep:
		return c.block(steps, c.single(shape))
	case c.chance(30):
		steps = c.block(steps, c.single(c.rand.IntN(multiStep)))
		return c.block(steps, c.single(c.rand.IntN(multiStep)))
	case c.chance(10):
		steps = append(steps, c.takeDevice(), crush.Step{Op: crush.OpEmit})
		return c.block(steps, c.single(c.rand.IntN(multiStep)))
	}
	return c.block(steps, c.several())
}

// block appends one "take, choose, emit" sequence to steps, using the given choose steps.
func (c *testCase) block(steps, choose []crush.Step) []crush.Step {
	steps = append(steps, c.take())
	steps = append(c.settings(steps), choose...)
	return append(steps, crush.Step{Op: crush.OpEmit})
}

// single returns one choose step. A plain choose selects devices, while chooseleaf may select buckets at any level.
func (c *testCase) single(shape int) []crush.Step {
	switch shape {
	case chooseFirstn:
		return []crush.Step{c.choose(crush.OpChooseFirstn, 0)}
	case chooseIndep:
		return []crush.Step{c.choose(crush.OpChooseIndep, 0)}
	case chooseleafFirstn:
		return []crush.Step{c.choose(crush.OpChooseleafFirstn, c.levelBelow(len(c.types)-1))}
	}
	return []crush.Step{c.choose(crush.OpChooseleafIndep, c.levelBelow(len(c.types)-1))}
}

// several returns two or three choose steps, each at a lower level of the hierarchy than the previous one.
func (c *testCase) several() []crush.Step {
	var steps []crush.Step
	level := len(c.types) - 1
	for range c.between(1, 2) {
		if level == 0 {
			break
		}
		level = c.rand.IntN(level)
		op := []crush.Op{crush.OpChooseFirstn, crush.OpChooseIndep}[c.rand.IntN(2)]
		steps = append(steps, c.choose(op, c.types[level]))
	}
	return append(steps, c.single(c.rand.IntN(multiStep))...)
}

// levelBelow returns a CRUSH type that is lower in the hierarchy than the given level, occasionally the device type.
func (c *testCase) levelBelow(level int) crush.TypeID {
	if level == 0 || c.chance(10) {
		return 0
	}
	return c.types[c.rand.IntN(level)]
}

func (c *testCase) choose(op crush.Op, t crush.TypeID) crush.Step {
	n := 0 // 0 means as many items as the requested replica count
	switch {
	case c.chance(30):
		n = c.between(1, 6)
	case c.chance(20):
		n = -c.between(1, min(3, c.count)) // a negative count means that many fewer than the requested replica count
	}
	return crush.Step{Op: op, Arg1: int32(n), Arg2: int32(t)}
}

// take returns a take step for a root, or sometimes a lower bucket. With device classes, it may pick a shadow bucket.
func (c *testCase) take() crush.Step {
	level := len(c.types) - 1
	if c.chance(10) {
		level = c.rand.IntN(level + 1)
	}
	from := c.byLevel[level]
	if len(from) == 0 {
		from = c.byLevel[len(c.types)-1]
	}
	id := from[c.rand.IntN(len(from))]
	if c.feature == "classes" || (c.classes && c.chance(50)) {
		id = c.shadow(id)
	}
	return crush.Step{Op: crush.OpTake, Arg1: int32(id)}
}

// shadow returns one of the bucket's shadow buckets, for an arbitrary device class.
func (c *testCase) shadow(of crush.ItemID) crush.ItemID {
	var shadows []crush.ItemID
	for i := range c.m.Buckets {
		if b := &c.m.Buckets[i]; b.ShadowOf == of {
			shadows = append(shadows, b.ID)
		}
	}
	if len(shadows) == 0 {
		return of
	}
	return shadows[c.rand.IntN(len(shadows))]
}

func (c *testCase) takeDevice() crush.Step {
	held := c.heldDevices()
	if len(held) == 0 {
		return c.take()
	}
	return crush.Step{Op: crush.OpTake, Arg1: int32(held[c.rand.IntN(len(held))])}
}

// settings appends random rule steps that override tunables.
func (c *testCase) settings(steps []crush.Step) []crush.Step {
	for _, s := range []struct {
		op          crush.Op
		least, most int
	}{
		{crush.OpSetChooseTries, 0, 100},
		{crush.OpSetChooseleafTries, 0, 10},
		{crush.OpSetLocalTries, 0, 3},
		{crush.OpSetLocalFallback, 0, 4},
		{crush.OpSetVaryR, 0, 4},
		{crush.OpSetStable, 0, 1},
	} {
		if c.chance(4) {
			steps = append(steps, crush.Step{Op: s.op, Arg1: int32(c.between(s.least, s.most))})
		}
	}
	return steps
}
