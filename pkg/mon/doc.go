// Package mon is the logic of a monitor: the state that all monitors agree on, and the core that each of them runs.
//
//	           ┌ Machine ─────────────────────────┐
//	entries ──▶│ State ──▶ State ──▶ State        │  replicated: maps, settings, cluster log, answers
//	   ▲       └───────────────────────┬──────────┘
//	   │ Propose                       │ Applied
//	┌──┴─ Core ────────────────────────▼──────────┐
//	│ every monitor   serves maps, forwards other requests to the leader
//	│ the leader      combines changes into one entry at a time
//	└──────────────────────┬──────────────────────┘
//	                       ▼ beacons, reports
//	                  soft.State ──▶ soft.View ──▶ the leader's plans, package health, package query
//
// # One entry at a time
//
// A change that the leader wants to make is an intent: a boot, an up_thru, a command, an OSD that failed. Intents wait in a
// queue, and are gathered for a short time (protocol 14.7). Then each intent adds its changes to a draft. A draft consists of
// one osdmap.Change, settings, lines of the cluster log, and the answers to the askers. An intent that conflicts with others
// waits for the next draft: an OSD that goes down cannot come up in the same epoch.
//
// The leader proposes the draft as one entry of the replicated log. The entry names the version of the state from which it was
// made. If the state has changed since, Apply changes nothing, and the intents plan themselves into a new draft.
//
// A request is executed only once, because the entry contains its answer. If the request is sent again, to any leader, it gets
// the same answer (14.2). Refusals and answers to queries are sent only after a Barrier. A leader that was replaced without
// noticing cannot complete one, so it cannot give an outdated answer (14.3).
//
// # Soft state
//
// Only the leader knows which OSDs respond, which were reported, how full disks are, and in which state PGs are. This soft
// state comes from beacons and reports, and belongs to one term. A new leader starts without it (15.5). It answers "unknown"
// until every OSD that is up has reported.
//
// Package soft stores this state, and joins it with the map and the settings in a read-only view. Package health finds faults in a
// view, and package query answers commands from one. Both return values of package status, and know nothing of the leader.
//
// # Units
//
// Times are monotonic (time.Duration), except for time stamps that people read (osdmap.UnixMilli). The leader puts these into
// entries, and they never decrease from one entry to the next. Ratios are in parts per million. settings.go lists all settings.
//
// # Files
//
//	core.go, request.go, maps.go, page.go       a monitor: events, requests and answers, maps, long answers
//	machine.go, state.go, entry.go, snapshot.go the replicated state, its entries and its encoding
//	list.go                                     immutable lists, of which the state consists
//	leader.go, intent.go, draft.go              the leader's work: from an intent to an entry
//	view.go, look.go                            the view that plans and commands read; queries for simulations
//	create.go                                   the first entry of a cluster
//	boot.go, goodbye.go, upthru.go, pgtemp.go   what OSDs ask for
//	joins.go                                    gathers the boots of OSDs that join together
//	osdid.go                                    errors for an OSD id that is taken
//	beacon.go, trim.go                          answers beacons; removes maps that no PG needs
//	failure.go, beacontimeout.go, autoout.go    marks OSDs down and out
//	downtime.go                                 how long OSDs have been down, whichever monitor leads
//	fullness.go                                 sets the flags of full disks and pools
//	watch.go, mute.go                           writes changes of the health to the cluster log; mutes checks
//	config.go, monmap.go, enrol.go, monping.go  this monitor, the list of all monitors, and pings between them
//	membership.go, transfer.go                  adds and removes monitors; transfers the leadership
//	command.go, command_*.go                    commands of operators, by noun
//	tap.go                                      the command that shows messages, which any monitor answers
//	settings.go, poollease.go                   settings, and the leases that fit them
//	auth.go, authswitch.go, command_auth.go     entities with their keys and caps; how a cluster begins to demand keys
//	identity.go, admit.go, ticket.go, login.go  what a sender has proven, and what it may do; tickets and logins
//	trust.go, poolkey.go                        which tokens a rule admits; keys that encrypt a gateway's secrets
//	audit.go, refusals.go, record.go            lines about what clients did or were refused; the chain of their hashes
//	outdated.go, rebuild.go, recover.go         monitors with an old state, and recovery of lost ones
//	backup.go                                   backups of the state
package mon
