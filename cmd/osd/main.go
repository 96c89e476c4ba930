// Command osd is the zeph-osd daemon. It is identical to cmd/zeph-osd.
package main

import (
	"os"

	"zeph/internal/run/osddaemon"
)

func main() { os.Exit(osddaemon.Main()) }
