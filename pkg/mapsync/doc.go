// Package mapsync passes osdmaps from a daemon that has them to a daemon or client that is missing them (protocol 3.1
// and 3.3).
//
//	OSD, client                                  monitor, OSD
//	Follower.Request ────────── GetMaps ───────▶ Server.Answer, from a Source
//	Apply            ◀───────── changes ───────  all changes after the requester's epoch
//	Follower.AddPart ◀── part of a whole map ──  requested if the changes were trimmed
//
// A change leads from one epoch to the next, so changes apply only in order and without a gap. A message carries at
// most MaxBytes of changes or of a whole map, and the requester asks again for the rest.
//
// The package decides what a request and its reply contain. The cores decide which peer to ask, when to ask again, and
// what a new map means for them.
package mapsync
