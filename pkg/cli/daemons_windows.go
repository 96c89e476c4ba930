package cli

import (
	"io/fs"
	"os"
)

// daemons is empty, because no daemon runs on Windows.
var daemons map[string]func() int

const faultsGrace = 0

func keepOwner(*os.File, fs.FileInfo) {}
