package wire

import (
	"errors"
	"fmt"
	"testing"
)

func TestErrorsAreTheirCodes(t *testing.T) {
	t.Parallel()
	err := fmt.Errorf("send: %w", TooLarge.Errorf("%d bytes", 7))
	if !errors.Is(err, TooLarge) || errors.Is(err, Busy) {
		t.Error("errors.Is does not find the code")
	}
	if got, want := err.Error(), "send: too large: 7 bytes"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A newer peer may send an error code that this release does not know. The outcome is then ambiguous: the request may
// have been applied.
func TestUnknownCodesAreAmbiguous(t *testing.T) {
	t.Parallel()
	for _, c := range []Code{0, Code(len(codes)), 65535} {
		if c.Known() || c.Outcome() != Ambiguous {
			t.Errorf("%v: known %v, outcome %v", c, c.Known(), c.Outcome())
		}
	}
	if Busy.Outcome() != Retry || Malformed.Outcome() != Definite {
		t.Error("the outcomes of known codes are wrong")
	}
}
