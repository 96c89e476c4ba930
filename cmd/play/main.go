//go:build !js

// Play prints about.json for the static web UI. When compiled to WebAssembly, this package instead builds the simulator
// that runs in that UI; see main_js.go.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"zeph/internal/web/play"
)

func main() {
	if err := json.NewEncoder(os.Stdout).Encode(play.About("worker")); err != nil {
		fmt.Fprintln(os.Stderr, "play:", err)
		os.Exit(1)
	}
}
