// Package crush computes which devices hold the replicas of an object. It needs only a small map rather than a table of
// objects, so every process with the same map gets the same result. The results are identical to Ceph's CRUSH (Weil,
// Brandt, Miller, Maltzahn: "CRUSH: Controlled, Scalable, Decentralized Placement of Replicated Data", SC 2006; section
// numbers in this package refer to that paper).
//
// A map has a hierarchy of buckets over devices (3.1), and rules that choose items from it (3.2):
//
//	            default (root)               rule spread:
//	          /        |       \               take default
//	      rack0      rack1     rack2           chooseleaf firstn 3 type rack
//	     /    \        |         |             emit
//	 host0  host1    host2     host3
//	 /  \    |       /  \      /   \
//	0    1   2      3    4    5     6        osd ids; every edge has a weight
//
// The input x represents a placement group. For each replica, the mapper repeats these steps until it has a device:
//
//   - Descent (chooser.descend): draw an item from the bucket that the rule takes. If the item is a bucket of a type
//     other than the wanted one, descend into it.
//   - Draw (bucket.straw2 and the older algorithms): every item of a bucket gets a straw. Its length is a hash of x,
//     the item and the attempt number, scaled by the item's weight. The longest straw wins, so an item wins in
//     proportion to its weight. If a weight changes, the only data that moves is what that item gains or loses (3.4).
//   - Rejection (chooser.testFirstn, testIndep, testOut): the item must not have been chosen before, must have a device
//     below it if the rule needs one, and must not be out. Otherwise the attempt number increases, and the descent
//     starts again (3.2.1).
//
// With chooseleaf, the requested type is the failure domain. Below each accepted bucket, a second search finds one
// device. The buckets are distinct, so no two replicas are in the same failure domain. If the retry limit is reached,
// the result has fewer devices than requested (firstn) or contains holes (indep).
//
// Weights and reweights are 16.16 fixed point (Weight). This package does no I/O, reads no clock and has no global
// state. NewMapper rejects an invalid map with an error that lists its problems. The Mapper of a valid map never fails,
// and its work is bounded.
//
// # Differences from crushtool
//
// Ceph 16's crushtool reads uninitialized memory for the shadow of a tree bucket with three or more items, which this
// package treats as zero. It also aborts on a uniform bucket without weight, and reports a rule that emits buckets as
// out of bounds. This package selects from the bucket, and returns what the rule emits.
//
// # Files
//
//	map.go, rule.go, tunables.go, alg.go, weight.go   the data of a map
//	validate.go                                       validation
//	mapper.go                                         runs a rule
//	choose.go                                         descent and rejection
//	straw2.go, legacy.go                              draws in straw2 and legacy buckets
//	hash.go, ln.go, straw_length.go                   the arithmetic behind draws
//	ln_table.go                                       the tables of ln.go
//	trace.go                                          reports each draw, to explain a mapping
//	step_text.go                                      rule steps in human-readable form
//	class.go                                          shadow trees of device classes
//	edit.go                                           adds, moves, reweights and removes items
//	tries.go                                          sets the number of tries; ends searches that cannot succeed
//	select.go, tunable_names.go                       the names of items and tunables
//	read.go                                           reads a map in any of the formats below
//	parse*.go, lex.go, othertext.go                   reads Ceph's text format
//	print.go, textloss.go, float32.go                 writes the text format, and lists what it cannot represent
//	dump_in*.go, dump_node.go                         reads Ceph's JSON
//	dump_out.go, dump_tunables.go                     writes Ceph's JSON
//	encode.go, encode_map.go                          Zeph's binary format
//	fingerprint.go                                    a hash of the map's content
package crush
