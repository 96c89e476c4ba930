package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"

	"zeph/bench/internal/figures"
)

// profileEnv names the environment variable that sets the directory for CPU profiles.
const profileEnv = "BENCH_PROFILE"

// profile starts a CPU profile of this process if profileEnv is set, and returns a function that stops it. The file is
// named after the variant, the load and the role (client or server), so a later round overwrites it.
func profile(end string, v *variant, l load) (stop func(), err error) {
	dir := os.Getenv(profileEnv)
	if dir == "" {
		return func() {}, nil
	}
	name := fmt.Sprintf("%s-%s-%s-%d-%s.pprof", v.name, l.kind(), strings.ReplaceAll(figures.Size(l.size), " ", ""), l.window, end)
	f, err := os.Create(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, err
	}
	return func() {
		pprof.StopCPUProfile()
		f.Close()
	}, nil
}
