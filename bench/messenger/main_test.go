package main

import (
	"fmt"
	"os"
	"testing"

	_ "zeph/internal/testenv"
)

// TestMain lets the test binary act as the client or server process of a measurement, as the real binary does.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == childArg {
		if err := child(os.Args[2:], os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Setenv("GORACE", "atexit_sleep_ms=0") // the race detector would delay each process's exit
	os.Exit(m.Run())
}
