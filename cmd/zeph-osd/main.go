// Command zeph-osd is the OSD daemon. See package osddaemon.
package main

import (
	"os"

	"zeph/internal/run/osddaemon"
)

func main() { os.Exit(osddaemon.Main()) }
