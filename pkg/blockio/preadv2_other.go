//go:build linux && !amd64 && !arm64

package blockio

const preadv2 = 0 // system call number unknown, so fall back to ordinary reads
