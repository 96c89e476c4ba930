//go:build !unix

package daemon

import "os"

func streamID(*os.File) string { return "" }
