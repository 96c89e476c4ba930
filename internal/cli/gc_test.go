package cli

import "runtime/debug"

// The tests run thousands of commands in this process. Without a percentage of its own, the first "zeph ls" would limit
// the heap's growth for all of them, and the collector would then take half of the CPU time.
func init() { debug.SetGCPercent(200) }
