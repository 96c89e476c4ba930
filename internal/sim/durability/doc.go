// Package durability estimates how likely a pool is to lose data, from its placement and its hardware.
//
// The model has disks and PGs, but no messages. A unit is something that fails as a whole: a disk, a host, a rack, or
// the power supply. Each unit fails at a constant rate, and is then down for a fixed window, which is the time to mark
// its OSDs out and rebuild them. Whatever is already down does not fail again. A PG is lost when fewer than k of its
// shards are left, or when exactly k are left and one of them has an unreadable sector. A shard that is only away in an
// outage counts as missing if clients have written to the PG since.
//
//	disk 3   ├──── window ────┤
//	host 1          ├───────── window ─────────┤
//	disk 9                 ├──── window ────┤
//	                       ▲ the trigger: a PG on all three may be lost
//
// Most PGs are whole again long before a window ends, because they are rebuilt a few at a time, and those with the
// fewest shards to spare go first (protocol 10.3). Overlapping windows therefore only make a PG a candidate, whose own
// rebuilds are then replayed.
//
// Loss is usually too rare to wait for, so each sample plants it. A pattern is a PG and a set of overlapping failures
// that cover enough of its shards. The expected number of patterns in a year, μ, can be computed exactly. A sample
// picks a pattern in proportion to its probability, adds it to an ordinary random year, and replays that year. It
// scores 1/L if the year's first loss is caused by exactly this pattern and takes L PGs, and 0 otherwise. Every year
// with a loss has L such patterns, so μ times the mean score is an unbiased estimate of the probability of any loss.
// This is the union estimator of Karp and Luby (1983), applied to Poisson processes. Its relative error does not grow
// as losses become rarer. If they are common, plain Monte Carlo is used instead.
//
//	cluster.go    the inputs
//	evaluate.go   the results, and the questions that lead to them
//	rebuild.go    windows, from the placement and the hardware
//	traffic.go    the work that a rebuild gives to disks, links and rate limits
//	model.go      one pool, reduced to units and copysets
//	pattern.go    the total probability of a PG's patterns, and how to pick one
//	history.go    which OSDs are down, and which PGs that loses
//	order.go      whether a PG was rebuilt in time, given its place in the queue
//	question.go   one sample, planted or plain
//	estimate.go   samples to an estimate with an interval
//	unlisted.go   random placement of more PGs than can be listed
//
// Rates are per year and times are in years, unless a name or type says otherwise.
package durability
