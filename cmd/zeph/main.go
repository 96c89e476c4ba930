// Command zeph is Zeph's command line, for working with objects, managing the cluster and running offline tools. It
// also contains the daemons, and runs as one of them when invoked as zeph-mon or zeph-osd.
package main

import (
	"os"

	"zeph/internal/cli"
)

func main() { os.Exit(cli.Main()) }
