// Package oldmon recognizes the error of a monitor whose release does not have something that a request uses, so that
// the caller can fall back to an older request or advise an upgrade.
//
// Monitors reject such a request with the same code as any other invalid one, so only the text tells them apart.
// Released binaries match these texts too, so the monitors must keep them.
package oldmon

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/wire"
)

// An Addition is something that a release added to the monitors' commands.
type Addition struct {
	texts []string // the ways in which earlier releases reject it
}

var (
	// Command is the command that was sent. The texts are those of monitors since 0.2, of monitors in 0.1, and of OSDs.
	Command = Addition{[]string{": the monitors have no such command", ": the monitors know no such command", ": unknown command \""}}

	// AnyArgument is one of the arguments that were sent, whichever it is.
	AnyArgument = Addition{[]string{": unknown argument \""}}

	// Splitting is a change to the number of PGs of an existing pool, which 0.3 added.
	Splitting = Addition{[]string{" cannot be split yet;"}}
)

// Argument returns the addition of the named argument to a command.
func Argument(name string) Addition {
	return Addition{[]string{": unknown argument " + strconv.Quote(name)}}
}

// IsMissing reports whether err says that the daemon which replied does not have an addition.
func IsMissing(err error, added Addition) bool {
	if !errors.Is(err, wire.Denied) {
		return false
	}
	message := err.Error()
	return slices.ContainsFunc(added.texts, func(text string) bool { return strings.Contains(message, text) })
}
