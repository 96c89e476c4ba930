package sim

import "cmp"

// Told is the 0.1 name of StoryLine.
//
// Deprecated: use StoryLine.
type Told = StoryLine

// Panics is the 0.1 name of CorePanics.
//
// Deprecated: use CorePanics.
const Panics = CorePanics

// Words is the 0.1 name of Describe.
//
// Deprecated: use Describe.
func (o Op) Words() string { return o.Describe() }

// The upgrade methods copy deprecated fields to their replacements.

func (c *Config) upgrade() {
	c.NoTrace = c.NoTrace || c.Blind
	c.EncodeMessages = c.EncodeMessages || c.Codec
	c.SameWallClocks = c.SameWallClocks || c.Together
	c.SlowMessages = cmp.Or(c.SlowMessages, c.Slow)
}

func (s *Spec) upgrade() {
	s.Hints = s.Hints || s.Hears
	if s.CarryOut == nil {
		s.CarryOut = s.Own
	}
}

func (o *Options) upgrade() {
	o.HistoryTimeout = cmp.Or(o.HistoryTimeout, o.Check)
	if o.Operator && o.Scenario == nil {
		o.Scenario = operatorScenario(o.Seed)
	}
}
