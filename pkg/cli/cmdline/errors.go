package cmdline

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/scenario"
)

// The exit codes of zeph.
const (
	ExitDone     = 0
	ExitFailed   = 1
	ExitUsage    = 2
	ExitDenied   = 3 // the caps do not permit it, or there is no valid key
	ExitNoAnswer = 4 // no monitor leads, or there was no answer in time
)

// ExitError ends the program with an exit code, without a message.
type ExitError int

func (e ExitError) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// usageError is an error in the command line. Nothing was done.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// Usage marks err as an error in the command line.
func Usage(err error) error { return usageError{err} }

// IsUsage reports whether err is an error in the command line.
func IsUsage(err error) bool { return errors.As(err, new(usageError)) }

// Usagef returns an error in the command line of cmd.
func Usagef(cmd *cobra.Command, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if verb, ok := strings.CutPrefix(cmd.CommandPath(), cmd.Root().Name()+" "); ok {
		err = fmt.Errorf("%s: %w", verb, err)
	}
	return WithAdvice(usageError{err}, "see: %s --help", cmd.CommandPath())
}

// AsUsage turns an error that cobra found before the command started into an error in the command line.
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

// WithAdvice adds advice to err, and replaces earlier advice. The advice is printed on a line of its own.
func WithAdvice(err error, format string, args ...any) error {
	return adviceError{err, fmt.Sprintf(format, args...)}
}

// Advice returns the advice of err, or "" if it has none.
func Advice(err error) string {
	var advised adviceError
	errors.As(err, &advised)
	return advised.advice
}

// Nearest returns the candidate that is most similar to word, or "".
func Nearest(word string, candidates []string) string { return scenario.Nearest(word, candidates) }
