// Package mapsync transfers osdmaps from daemons to the daemons and clients that need them (protocol 3.1 and 3.3).
//
//	OSD, client                                  monitor, OSD
//	Follower.Request ────────── GetMaps ───────▶ Server.Answer, from a Source
//	Apply            ◀───────── changes ───────  all changes after the requester's epoch
//	Follower.AddPart ◀── part of a whole map ──  requested if the changes were trimmed
//
// Each change advances the map by one epoch, so changes must be applied in order, with no gaps. A message carries at
// most MaxBytes of incremental changes or of a full map, so the requester may need several requests to fetch
// everything.
//
// Messages name the map that their changes start from by its Identity, so that two histories are never mixed (3.4).
//
// This package defines the contents of requests and replies. Its callers decide which peer to ask, when to retry, and
// how to react to a new map.
package mapsync
