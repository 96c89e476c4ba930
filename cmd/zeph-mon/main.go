// Command zeph-mon is the monitor daemon. See package mondaemon.
package main

import (
	"os"

	"zeph/pkg/mondaemon"
)

func main() { os.Exit(mondaemon.Main()) }
