// Package mon implements the monitor: the replicated state that all monitors agree on, and the event-driven state
// machine (Core) that each monitor runs.
//
//	           ┌ Machine ─────────────────────────┐
//	entries ──▶│ State ──▶ State ──▶ State        │  replicated: maps, settings, cluster log, replies
//	   ▲       └───────────────────────┬──────────┘
//	   │ Propose                       │ Applied
//	┌──┴─ Core ────────────────────────▼──────────┐
//	│ every monitor   serves maps, forwards other requests to the leader
//	│ the leader      combines changes into one entry at a time
//	└──────────────────────┬──────────────────────┘
//	                       ▼ beacons, reports
//	                  softstate.State ──▶ softstate.View ──▶ the leader's plans, package health, package query
//
// # Where to start
//
// These files take a failure and a join through the monitors. Read them in this order, with docs/internals/tour.md as
// a guide.
//
//	core.go            the Core type, which dispatches each event
//	leader.go          what only the leader does
//	failure.go         turns failure reports into a decision to mark an OSD down
//	intent.go          collects such decisions, and proposes them as one entry
//	machine.go         applies a committed entry on every monitor
//	autoout.go         marks an OSD out if it stays down
//	boot.go            marks an OSD up, and adds a new one to the CRUSH map
//	balancer_change.go keeps PGs in place while the balancer plans
//	pgtemp_prime.go    keeps the old OSDs serving while data moves
//
// # One entry at a time
//
// An intent is a change that the leader wants to make, such as a boot, an up_thru, a command or marking a failed OSD
// down. Intents are queued and batched for a short time (protocol 14.7), and then each adds its changes to a draft. A
// draft consists of one osdmap.Change, setting changes, cluster log lines and the replies to the requests. An intent
// that conflicts with the draft waits for the next one; for example, an OSD cannot go down and come up in the same
// epoch.
//
// The leader proposes the draft as one entry of the replicated log. The entry records the state version that it was
// based on. If the state has changed since, Apply ignores the entry and the intents are planned again in a new draft.
//
// A request is executed at most once: its reply is stored in the log entry, so any leader can return the same reply to
// a retry (14.2). Rejections and query results are sent only after a Barrier. A deposed leader cannot complete a
// barrier, so it cannot send a stale reply, except to a watcher that allows one (14.3).
//
// # Soft state
//
// Only the leader tracks which OSDs are responding or have been reported as failed, how full the disks are and what
// state the PGs are in. This soft state is not replicated: it is built from beacons and failure reports and lasts for
// one term. A new leader starts without it (15.5), and reports "unknown" until every OSD that is up has sent a beacon.
//
// Package softstate stores this state and combines it with the map and the settings in a read-only view. Package health
// runs health checks on a view, and package query uses one to answer commands. Both return types from package status
// and do not depend on the leader.
//
// # Units
//
// Times are monotonic (time.Duration), except for timestamps (osdmap.UnixMilli). The leader writes the state's time
// into each entry. That time never decreases, and date.go converts it to the date that users see. Ratios are in parts
// per million. All settings are listed in settings.go.
//
// # Files
//
//	core.go, request.go, maps.go, page.go       a monitor: events, requests and replies, maps, paged replies
//	machine.go, state.go, entry.go, snapshot.go the replicated state, its entries and its encoding
//	list.go                                     the immutable lists that the state is built from
//	leader.go, intent.go, draft.go              the leader's work: from an intent to an entry
//	date.go                                     the time of day, and what happens when it goes back
//	view.go, look.go                            the view that plans and commands read; queries for simulations
//	create.go                                   the first entry of a cluster
//	boot.go, goodbye.go, upthru.go, pgtemp.go   requests from OSDs
//	pgtemp_prime.go                             the pg_temps that primaries would otherwise request
//	joins.go                                    batches the boots of OSDs that join together
//	osdid.go                                    free OSD ids, and errors for an id that is taken
//	loss.go                                     names the data that an operator gives up
//	replace.go, retire.go, noout.go             replaces and retires disks; noout for single OSDs and buckets
//	orphans.go                                  records the objects that OSDs keep outside any PG
//	beacon.go, trim.go                          handles beacons; trims maps that no PG needs
//	failure.go, beacontimeout.go, autoout.go    marks OSDs down and out
//	downtime.go                                 how long OSDs have been down, across leader changes
//	fullness.go                                 sets the full flags of the cluster and of pools
//	quota.go                                    whether omap data counts against a quota
//	weight.go                                   records the CRUSH weights that fit their OSD's capacity
//	splitbrain.go                               records rejected directories that may hold acknowledged writes
//	site.go                                     records the machine on which each OSD boots
//	watch.go, mute.go                           logs health changes; mutes checks
//	story.go, story_copying.go                  logs how elections, failovers, recoveries and rebalancings end
//	story_faults.go                             logs the starts and ends of injected faults
//	resize.go                                   moves pg_num and pgp_num to their targets
//	autoscale.go                                raises the targets of pools that have too few PGs
//	upmap.go, balancer*.go                      removes invalid upmaps; the automatic balancer
//	scrub.go                                    logs the scrubs that were dropped
//	other_cluster.go                            rejects the clients of an earlier cluster with the same fsid
//	features.go                                 opts into features, and rejects peers without them
//	too_old.go                                  rejects the releases that are too old
//	former_names.go                             remembers the names that pools have lost
//	config.go, monmap.go, enrol.go, monping.go  this monitor, the list of all monitors, and pings between them
//	slowdisk.go                                 which monitors have slow disks
//	election_timeout.go                         the default and the range of that option
//	stray.go                                    finds monitors whose state comes from another log
//	membership.go, transfer.go                  adds and removes monitors; transfers leadership
//	command.go, command_*.go                    operator commands, by noun
//	resend.go                                   gives all attempts of a command the same outcome
//	guard.go                                    rejects a command that package guard finds harmful, if asked to
//	tap.go                                      the message tap, which every monitor serves itself
//	raft.go, entry_text.go                      this monitor's record of Raft, and log entries in words
//	chaos.go                                    whether a chaos run is in progress, for the health
//	top.go                                      the leader's statistics for "zeph top"
//	settings.go, poollease.go                   settings, and the limits they put on read leases
//	auth.go, authswitch.go, command_auth.go     entities, keys and caps; enabling authentication
//	identity.go, admit.go, ticket.go, login.go  authentication and authorization; tickets and logins
//	trust.go, poolkey.go                        which tokens a rule admits; keys that encrypt a gateway's secrets
//	caps_usable.go                              whether caps name commands that exist
//	audit.go, refusals.go, record.go            the audit log and its hash chain
//	audit_handover.go                           saving its counts before the leader changes
//	outdated.go                                 detecting a rolled-back state
//	rebuild.go, recover.go, confirm.go          disaster recovery, and its confirmation by the OSDs
//	recover_keys.go                             the keys that a recovery is missing
//	backup.go                                   backups of the state
package mon
