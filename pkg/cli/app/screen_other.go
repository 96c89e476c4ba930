//go:build !(linux || darwin || freebsd)

package app

import "io"

func terminalSize(io.Writer) (rows, columns int) { return defaultRows, defaultColumns }
