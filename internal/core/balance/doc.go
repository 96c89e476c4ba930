// Package balance plans upmaps that even out how full the OSDs are, and advises on pg_num. It is pure and uses
// only integers, so monitors, the simulator and "zeph balancer" compute the same plan from the same input.
//
//	placement.Table, sizes of PGs ──▶ cluster ──▶ Eval       how far each OSD is from its share
//	                                          ──▶ Optimize   moves that relieve the fullest OSDs, and fill the emptiest
//	                                          ──▶ Hold       moves that cancel pending backfill
//	                                          ──▶ Keep       moves that keep PGs in place across a change
//	                                          ──▶ PlanFirst  what the monitors add to the epoch of a change
//	                                          ──▶ Predict    where the PGs will be once the monitors have finished
//	                                          ──▶ Rescue     other OSDs for incomplete replicas that do not fit
//	                                          ──▶ Advise     the pg_num that each pool should have
//	placement.Table ──────────────────────────────▶ Review     upmaps that are illegal or have no effect
//
// # Terms
//
// An OSD's load is the total size of the PGs that the map assigns to it, whether or not their data has arrived. Each PG
// counts as at least 1 MiB, so if sizes are unknown, the balancer evens out PG counts. An OSD that is down but still
// marked in keeps its PGs.
//
// An OSD's fill is its load divided by its weight, which is CRUSH weight × reweight. Weight sets only influence CRUSH's
// choices and are not part of this weight.
//
// A group is a set of OSDs, typically one device class, whose fill can be equalized under the CRUSH rules. An OSD's
// share is the load that it would have at the mean fill of its group, and its limit is the share plus the tolerance.
//
// # Guarantees
//
// Every move leaves its PG in a mapping that placement.Constraints allows, with at least as many failure domains as
// before. After each move that Optimize makes, the target OSD is still emptier than the source OSD was before the move,
// so every prefix of a plan is an improvement, and planning terminates. Where a nested rule makes several replicas move
// together, they are an improvement as a whole. Unless a limit cuts a plan short, planning again after applying it
// yields no moves.
//
// A complete plan leaves no upmap item whose removal would be such a move, to an OSD that is a tenth emptier.
//
// A plan that redirects pending moves (Options.Automatic) consists of chains of moves, and must be applied as a whole.
// It makes the OSDs more even, and does not increase the bytes to be backfilled.
//
// PGs with a pg_upmap, which fixes the whole mapping, count towards the load but are not moved.
//
// Ceph's monitors check each step of a rule against the whole mapping, whereas placement.Constraints follows the rule's
// nesting. Neither check implies the other, so a plan for Ceph satisfies both. It also leaves the primaries of moving
// PGs alone, because Ceph accepts only an acting OSD as primary.
package balance
