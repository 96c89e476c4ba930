package cmdline

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/sim/scenario"
)

// The exit codes of zeph.
const (
	ExitDone     = 0
	ExitFailed   = 1
	ExitUsage    = 2
	ExitDenied   = 3 // insufficient caps, or no valid key
	ExitNoAnswer = 4 // no monitor quorum, or a timeout
)

// ExitError makes zeph exit with the given code without printing a message.
type ExitError int

func (e ExitError) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// usageError reports an invalid command line. The command has had no effect.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// Usage marks err as a usage error.
func Usage(err error) error { return usageError{err} }

// IsUsage reports whether err is a usage error.
func IsUsage(err error) bool { return errors.As(err, new(usageError)) }

// Usagef returns a usage error for cmd.
func Usagef(cmd *cobra.Command, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if verb, ok := strings.CutPrefix(cmd.CommandPath(), cmd.Root().Name()+" "); ok {
		err = fmt.Errorf("%s: %w", verb, err)
	}
	return WithAdvice(usageError{err}, "see: %s --help", cmd.CommandPath())
}

// AsUsage converts an error that cobra returned before the command started into a usage error.
func AsUsage(cmd *cobra.Command, err error) error {
	if IsUsage(err) {
		return err
	}
	return Usagef(cmd, "%w", err)
}

// adviceError is an error with advice for the user.
type adviceError struct {
	error
	advice string
}

func (e adviceError) Unwrap() error { return e.error }

// WithAdvice attaches advice to err, replacing any earlier advice. The advice is printed on its own line.
func WithAdvice(err error, format string, args ...any) error {
	return adviceError{err, fmt.Sprintf(format, args...)}
}

// Advice returns the advice attached to err, or "" if there is none.
func Advice(err error) string {
	var advised adviceError
	errors.As(err, &advised)
	return advised.advice
}

// Nearest returns the candidate that is most similar to word, or "".
func Nearest(word string, candidates []string) string { return scenario.Nearest(word, candidates) }
