// Package guard decides whether a command leaves data with a single copy, loses the monitors' quorum or locks out the
// last administrator.
//
//	zeph, zeph ceph, web UI ──▶ guarded.Command ──▶ leader: plans the change, and calls Check before it proposes it
//	                                   └──────────▶ an older leader cannot, so guarded predicts the change and calls Check
//
// Check compares the state before and after a change, so it covers every command with the same effect, however it is
// spelled. The leader calls it only for commands with the argument Arg, which library calls and scenarios do not send.
package guard
