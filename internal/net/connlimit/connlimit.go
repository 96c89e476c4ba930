// Package connlimit bounds the connections that a server accepts from clients, so that they cannot take the file
// descriptors and memory that it needs for its store, its peers and the monitors.
package connlimit

import (
	"math"
	"runtime/debug"
)

const (
	// reserved is the number of descriptors for listeners, logs, the store and the Go runtime.
	reserved = 32
	// bytesPerConnection covers the buffers and stacks of an idle connection, which take about 30 KiB.
	bytesPerConnection = 48 << 10
	// least keeps a server usable under very low limits.
	least = 16
)

// Clients returns how many connections from clients this process can afford. They get half of its descriptors, and a
// quarter of its memory if that is limited.
func Clients() int { return afford(maxFiles(), debug.SetMemoryLimit(-1)) }

func afford(files uint64, memory int64) int {
	n := min((files-min(files, reserved))/2, uint64(memory/4/bytesPerConnection), math.MaxInt32)
	return max(least, int(n))
}
