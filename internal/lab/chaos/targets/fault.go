package targets

import (
	"errors"
	"slices"

	"zeph/internal/sim/scenario"
)

// Notice is an informational message about a fault that was injected successfully. It is returned as an error value.
type Notice string

func (t Notice) Error() string { return string(t) }

// ErrCannot means that the target does not support a fault. Nothing was done.
var ErrCannot = errors.New("this target does not support that")

// unsupported lists the verbs of faults that a kind of target cannot inject on any machine.
var unsupported = map[string][]string{
	scenario.Netns: {"repeat"},
	// These faults require the daemon to be a process that this binary started, so they do not work on containers.
	scenario.Compose: {"block", "choke", "eio", "leave", "point", "repeat", "replace", "shrink", "twin", "wall"},
}

// Supports reports whether a kind of target can inject faults with the given verb, assuming that the required tools are
// installed.
func Supports(target, verb string) bool { return !slices.Contains(unsupported[target], verb) }
