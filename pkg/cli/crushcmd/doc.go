// Package crushcmd implements the CRUSH tools, "zeph crush" and "zeph place".
//
// Read-only commands work without a cluster, because package mapinput can also load maps from files. Commands that
// change the cluster's CRUSH map first show what will move (package whatif).
//
//	commands.go, crush.go       the list of commands
//	tree.go, tree_text.go       the hierarchy
//	compile.go, dump.go         conversion between map formats
//	try.go, try_*.go            "zeph crush test", whose output matches crushtool's
//	why.go                      the draws that lead to one mapping
//	place.go, place_compare.go  where objects and PGs are, and where other algorithms would put them
//	edit.go, class.go, set.go   changes to the cluster's map: single edits, device classes, a whole new map
package crushcmd
