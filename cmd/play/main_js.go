// Play is the web UI's simulator, compiled to WebAssembly. It registers a global object, zeph, with the functions of
// package play. Each function takes JavaScript values as arguments and returns JSON text.
package main

import (
	"runtime/debug"
	"syscall/js"

	"zeph/internal/web/play"
)

func main() {
	debug.SetGCPercent(400) // collect less often: a small simulated cluster has a tiny heap but allocates heavily
	var engine play.Engine
	functions := make(map[string]any)
	for _, name := range play.Functions() {
		functions[name] = js.FuncOf(func(_ js.Value, args []js.Value) any {
			list := make([]any, len(args))
			for i, a := range args {
				list[i] = a
			}
			text := js.Global().Get("JSON").Call("stringify", list).String()
			return string(engine.Call(name, []byte(text)))
		})
	}
	js.Global().Set("zeph", functions)
	select {}
}
