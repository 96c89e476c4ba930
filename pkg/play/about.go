//go:build !js

package play

import (
	"slices"

	"zeph/pkg/page"
	"zeph/pkg/scenario"
)

// About describes the simulator to the web UI. engine is "worker" (WebAssembly in the browser) or "http" (on a server).
func About(engine string) page.About {
	verbs := slices.DeleteFunc(scenario.VerbNames(), func(verb string) bool { return verb == "wait" || verb == "check" })
	return page.About{Kind: page.Simulator, Engine: engine, Verbs: verbs, MaxUpload: scenario.MaxPut}
}
