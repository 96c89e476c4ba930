// Package labcmd implements the commands for experiments with real processes.
//
// The daemons do not run on Windows, where these commands only print an error to that effect.
package labcmd
