// Package cmdline implements the conventions that all zeph commands share for command groups, arguments, flags and
// errors.
//
// A usage error (see Usagef) means that the command did nothing; zeph then exits with code 2. Any error can carry
// advice (see WithAdvice), which is printed on its own line. A destructive command is never suggested as the correction
// for a mistyped one (see Effect).
package cmdline
