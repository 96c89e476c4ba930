package sim

import "runtime/debug"

// Like zeph sim, the tests trade memory for speed.
func init() { debug.SetGCPercent(400) }
