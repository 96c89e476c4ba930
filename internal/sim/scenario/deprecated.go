package scenario

// Role is the 0.1 name of SelectorKind.
//
// Deprecated: use SelectorKind.
type Role = SelectorKind

// Target is the 0.1 name of Selector.
//
// Deprecated: use Selector.
type Target = Selector

// Targets is the 0.1 name of Selectors.
//
// Deprecated: use Selectors.
type Targets = Selectors

// AGap is the 0.1 name of GapOver.
//
// Deprecated: use GapOver.
const AGap = GapOver

// NoGap is the 0.1 name of NoGapOver.
//
// Deprecated: use NoGapOver.
const NoGap = NoGapOver

// Says is the 0.1 name of HealthSays.
//
// Deprecated: use HealthSays.
const Says = HealthSays

// Outsiders is the 0.1 name of Others.
//
// Deprecated: use Others.
const Outsiders = Others

// Roles is the 0.1 name of SelectorKinds.
//
// Deprecated: use SelectorKinds.
var Roles = SelectorKinds

// ParseTarget is the 0.1 name of ParseSelector.
//
// Deprecated: use ParseSelector.
func ParseTarget(text string) (Target, error) { return ParseSelector(text) }

// Begins is the 0.1 name of StartText.
//
// Deprecated: use StartText.
func (s *Step) Begins() string { return s.StartText() }

// Idle is the 0.1 name of AsWait.
//
// Deprecated: use AsWait.
func (s *Step) Idle() Step { return s.AsWait() }

// Whom is the 0.1 name of Selectors.
//
// Deprecated: use Selectors.
func (s *Step) Whom() Targets { return s.Selectors() }

func init() {
	for i := range Kinds {
		Kinds[i].Asked = Kinds[i].OnlyOnRequest
	}
}
