//go:build linux && !amd64 && !arm64

package blockio

const preadv2 = 0 // unknown, so ordinary reads are used
