// Package play is the simulator behind the web UI. The user starts a simulated cluster, advances time, injects faults
// by clicking, and watches the result as a series of frames (snapshots of the cluster's state).
//
// The web UI calls an Engine's functions by name, with a JSON array of arguments, and gets JSON back:
//
//	lessons()               the built-in scenarios with their explanations: [{name, about, intro, look, text}]
//	start(seed, yaml)       starts a cluster for a scenario, replacing the previous one: {ok}
//	advance(us, budget_ms)  advances virtual time to us microseconds after the clients started, stopping early after
//	                        budget_ms of real time. Returns the time reached.
//	do(step)                takes a step, such as {"do": "kill", "osd": ["3"]}; durations are in nanoseconds: {ok}.
//	                        If the step was taken but had no effect, the key setback says why.
//	preview(step)           a view.Preview of the data that a step would move
//	frame(from, pg)         a view.Frame with the log lines from seq from on, and pg's latest messages if pg is set
//	put(step, base64)       takes a put step that stores the given content: {ok}
//	objects(op, pool, args) inspects objects without affecting the run. op is list, with the args after and match, or
//	                        one of place, stat, get, trace and stored, with the arg object.
//	follow(pg, pool, name)  starts recording the PG with that id, or else the PG of that object; stops if both are empty
//	survey()                like follow, but records all PGs, in less detail
//	tape(us, heartbeats)    advances until something happens to that PG, but at most to us: a pgview.Tape
//	now(step)               like do, but no message arrives before the step is taken
//	done()                  the run so far as a scenario file: {yaml}
//	finish()                heals the faults and checks the run: a sim.Report, such as {ok, violations, trace_hash, …}
//
// Each function returns {"error": "…"} if it fails.
//
// In a browser, an Engine runs as WebAssembly built from cmd/play. Alternatively, Server runs the engines natively and
// serves the web UI over HTTP.
package play
