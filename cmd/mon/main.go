// Command mon is the zeph-mon daemon. It is identical to cmd/zeph-mon.
package main

import (
	"os"

	"zeph/internal/run/mondaemon"
)

func main() { os.Exit(mondaemon.Main()) }
