//go:build !linux

package backup

import "os"

func dropCache(*os.File) {}
