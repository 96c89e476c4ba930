//go:build !linux

package objectcmd

const directIO, unnamedFile = 0, 0
