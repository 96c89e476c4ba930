//go:build !unix

package testenv

func resetUmask() {}
