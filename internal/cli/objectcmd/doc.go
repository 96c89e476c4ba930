// Package objectcmd implements the object commands. They use the client library like any other program.
//
// --timeout applies to each operation, not to the whole command. A command that handles many objects continues after an
// error and reports every error by the time it exits.
package objectcmd
