// Package cmdline implements the conventions that all zeph commands share for command groups, arguments, flags and
// errors.
//
// A usage error (Usagef) means that nothing was done, and exits with code 2. Any error can carry advice (WithAdvice),
// which is printed on its own line. The suggestion for a mistyped command is never a destructive one (Effect).
package cmdline
