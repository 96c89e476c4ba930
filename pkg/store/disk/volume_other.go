//go:build !linux

package disk

import "os"

// volumeOf returns "", because on this platform the device number identifies the file system.
func volumeOf(*os.File, uint64) string { return "" }
