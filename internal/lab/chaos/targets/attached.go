package targets

import "zeph/internal/lab"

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
