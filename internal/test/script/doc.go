// Package script parses and runs test scripts. A script is a file in testdata that explains a behavior in prose, and
// demonstrates it with commands and their expected results.
//
//	A write is acknowledged when all copies have stored it.
//
//	> write c1 a hello
//	| c1.1 write a hello: done, version 4'1
//
// The first character of a line is a mark that indicates the line's type, and is followed by a space:
//
//	mark  meaning
//	>     a command
//	|     a line of the command's output
//	!     a line of its standard error, if the command is a binary
//	=     its exit code, if that is not 0
//
// All other lines are prose for the reader. A command's expected results follow it directly and must be complete: if
// none are listed, the command must produce none. This package does not interpret commands; their meaning is defined by
// the test that runs the script.
//
// To write a script, write its prose and commands, and let the test add the results:
//
//	go test ./internal/core/pg -run TestScripts/NAME -update
//
// Review the diff before you commit it, because -update records whatever the code currently does as the expected
// result.
package script
