// Package cmdline has the rules that all command lines of zeph follow: groups of verbs, arguments, flags, and errors.
//
// An error in the command line (Usagef) means that nothing was done, and has the exit code 2. Any error can carry advice
// (WithAdvice), which is printed on a line of its own. The advice for a mistyped verb never names one that can destroy
// something (Effect).
package cmdline
