package crush

import "fmt"

// StepText returns a rule step in human-readable form, with bucket and type names, such as "take default".
func (m *Map) StepText(s Step) string {
	switch {
	case s.Op == OpTake:
		return "take " + m.ItemName(ItemID(s.Arg1))
	case s.Op.IsChoose():
		return fmt.Sprintf("%v %d type %s", s.Op, s.Arg1, m.TypeName(TypeID(s.Arg2)))
	case s.Op == OpEmit || s.Op == OpNoop:
		return s.Op.String()
	}
	return fmt.Sprintf("%v %d", s.Op, s.Arg1)
}
