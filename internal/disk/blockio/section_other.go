//go:build !linux || !(amd64 || arm64)

package blockio

import "os"

func isCached(*os.File, int64, int64) bool { return false }

func load(*os.File, int64, int64) {}
