//go:build !js

package play

import (
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/internal/web/ui"
)

// About describes the simulator to the web UI. engine is "worker" (WebAssembly in the browser) or "http" (on a server).
func About(engine string) ui.About {
	verbs := slices.DeleteFunc(scenario.VerbNames(), func(verb string) bool { return verb == "wait" || verb == "check" })
	return ui.About{Kind: ui.Simulator, Engine: engine, Verbs: verbs, MaxUpload: scenario.MaxPut}
}
