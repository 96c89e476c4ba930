// Command zeph-mon is the monitor daemon. See package mondaemon.
package main

import (
	"os"

	"zeph/internal/run/mondaemon"
)

func main() { os.Exit(mondaemon.Main()) }
