// Command client is Zeph's command line. It is identical to cmd/zeph.
package main

import (
	"os"

	"zeph/internal/cli"
)

func main() { os.Exit(cli.Main()) }
