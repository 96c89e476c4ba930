// Package script reads and plays test scripts. A script is a file in testdata that reads as a lesson: it explains a
// behaviour, and shows it with commands and their results.
//
//	A write is acknowledged when all copies have stored it.
//
//	> write c1 a hello
//	| c1.1 write a hello: done, version 4'1
//
// The first character of a line is its mark, and a space follows it:
//
//	mark  meaning
//	>     a command
//	|     a line of the command's output
//	!     a line of its standard error, if the command is a program
//	=     its exit code, if that is not 0
//
// All other lines are prose for the reader. The results of a command follow it directly, and are complete: a command
// without results must have none. This package does not interpret commands. The test that plays a script lists them.
//
// To write a script, write its prose and commands, and let the test add the results:
//
//	go test ./pkg/pg -run TestScripts/NAME -update
//
// Read the difference before you commit it, because the script now expects whatever the code does.
package script
