package history

import (
	"fmt"
	"time"
)

// Kind is what an operation does to its object.
type Kind uint8

// The kinds of operation.
const (
	Write  Kind = iota + 1 // replaces the value
	Read                   // returns the value
	Append                 // appends to the value; creates the object if it is missing
	Swap                   // replaces the value if it is the expected one (compare-and-set)
	Remove                 // removes the object

	Create   // sets the value if the object is missing
	RemoveIf // removes the object if it has the expected value
	Compare  // a write that checks for the expected value, and changes nothing
)

var kindNames = [...]string{
	Write: "write", Read: "read", Append: "append", Swap: "swap", Remove: "remove",
	Create: "create", RemoveIf: "remove-if", Compare: "compare",
}

// Contending lists the kinds from which clients pick when they race for one object, so that conditions keep changing
// between true and false. A kind that is listed more than once is picked more often.
var Contending = []Kind{Create, Create, Create, Remove, RemoveIf, Swap, Compare, Read}

// Removes reports whether a successful operation removes the object.
func (k Kind) Removes() bool { return k == Remove || k == RemoveIf }

// Changes reports whether a successful operation changes the object.
func (k Kind) Changes() bool { return k != Read && k != Compare }

// Expects reports whether the operation succeeds only if the object has the value in Operation.Expected.
func (k Kind) Expects() bool { return k == Swap || k == RemoveIf || k == Compare }

// String returns the name of the kind.
func (k Kind) String() string { return kindNames[k] }

// Outcome is the result that a client received.
type Outcome uint8

// The outcomes.
const (
	Done    Outcome = iota + 1
	Missing         // rejected: there is no such object
	Differs         // rejected: a compare found a different value, or a create found the object
	Unknown         // the operation may have taken effect, or may do so later
)

var outcomeNames = [...]string{Done: "done", Missing: "no such object", Differs: "differs", Unknown: "unknown"}

// String returns the name of the outcome.
func (o Outcome) String() string { return outcomeNames[o] }

// Operation is a single client operation.
type Operation struct {
	Client   string
	Object   string
	Kind     Kind
	Value    string // what was written, appended or read
	Expected string // the value that the object must have; see Kind.Expects
	Outcome  Outcome
	Begin    time.Duration
	End      time.Duration // meaningless if the outcome is unknown
}

// String describes the operation, for reports.
func (o *Operation) String() string {
	what := o.Kind.String()
	switch o.Kind {
	case RemoveIf, Compare:
		what += " " + short(o.Expected)
	case Write, Append, Create:
		what += " " + short(o.Value)
	case Swap:
		what += " " + short(o.Expected) + " for " + short(o.Value)
	}
	end := "…"
	if o.Outcome != Unknown {
		end = o.End.String()
	}
	outcome := o.Outcome.String()
	if o.Kind == Read && o.Outcome == Done {
		outcome = short(o.Value)
	}
	return fmt.Sprintf("%v to %s  %s  %s: %s", o.Begin, end, o.Client, what, outcome)
}

// short abbreviates a value for display. It keeps the end as well as the start, because the end shows the most recent
// append.
func short(v string) string {
	if len(v) > 60 {
		return v[:20] + "…" + v[len(v)-36:]
	}
	if v == "" {
		return `""`
	}
	return v
}
