//go:build !linux

package objectcmd

const directIO = 0
