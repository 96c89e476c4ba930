// Package labcmd implements zeph lab, zeph s3 and zeph chaos, the commands for experiments with real processes.
package labcmd
