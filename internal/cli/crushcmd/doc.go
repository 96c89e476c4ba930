// Package crushcmd implements the CRUSH tools, "zeph crush" and "zeph place".
//
// Read-only commands work without a cluster, because package mapinput can also load maps from files. Commands that
// change the cluster's CRUSH map first show what will move (package whatif).
package crushcmd
