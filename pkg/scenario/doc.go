// Package scenario describes runs: a cluster, its clients, the faults that strike it, and what is expected. The simulator
// (pkg/sim) carries scenarios out in virtual time, and pkg/chaos on real processes.
//
// This package is the catalogue for both worlds. Kinds lists the random faults and Verbs the steps, each with its
// description, its keys, and the targets that support it. A world maps the entries to its actions, and has a test that it
// has exactly those that name it. The meaning of a scenario's words is decided here, too:
//
//	a world supplies   and gets
//	a Layout           the daemons that a selector names; the commands of an operator's step
//	a State            whether a condition holds
//	an Outcome         whether a claim holds
//
// Files:
//
//	scenario.go, step.go, defaults.go   the keys of a file, and their defaults
//	kinds.go, verbs.go, targets.go      the catalogue
//	selector.go, layout.go              what a step acts on
//	commands.go                         steps that are operators' commands
//	condition.go                        conditions and claims
//	parse.go, decode.go, values.go      reads files; format.go writes them
//	validate.go                         finds all mistakes of a scenario
//	shipped.go, lesson.go               the scenarios that come with Zeph, and their explanations
package scenario
