// Package crushcmd has the CRUSH tools: "zeph crush" and "zeph place".
//
// Commands that only compute need no cluster, because package mapinput reads their maps from files, too. Commands that change
// the cluster's CRUSH map first show what will move (package whatif).
//
//	commands.go, crush.go       the list of commands
//	tree.go, tree_text.go       the hierarchy
//	compile.go, dump.go         conversions between the forms of a map
//	try.go, try_*.go            "zeph crush test", which prints what crushtool does
//	why.go                      the draws that lead to one mapping
//	place.go, place_compare.go  where objects and PGs are, and where other algorithms would put them
//	edit.go, class.go, set.go   changes of the cluster's map: single edits, device classes, a whole new map
package crushcmd
