// Package compat helps with peers that run an older release (protocol 20). It recognizes the releases that are too old,
// tracks the clients that enabling a feature would exclude, and rejects peers that do not support a required feature.
package compat

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Check returns an error if a peer is missing a required feature. Daemon features do not apply to clients.
//
// The error code is Denied because every release treats that code as permanent.
func Check(peer wire.Entity, lacks, required osdmap.Features) *wire.Error {
	missing := lacks & required
	if peer.Kind() == wire.Client {
		missing = missing.Client()
	}
	if missing == 0 {
		return nil
	}
	return wire.Denied.Errorf("%v runs an older release of Zeph without a feature that this cluster requires (%v); "+
		"upgrade it", peer, missing)
}

// Memory is how long a client is remembered after its last request.
const Memory = time.Hour

// These limits keep the result of Clients.Report small, regardless of the software names that clients send.
const (
	maxClients  = 16
	maxSoftware = 64 // characters
)

// Clients tracks the most recently seen clients that do not support all client features. The zero value is ready for
// use.
type Clients struct {
	seen []client // least recently seen first
}

type client struct {
	entity   wire.Entity
	software string
	lacks    osdmap.Features
	at       time.Duration
}

// Note records a message's sender if it is a client that does not support all client features. It reports whether that
// client is newly recorded.
func (c *Clients) Note(m *core.Received, now time.Duration) bool {
	if m.Lacks.Client() == 0 || m.From.Entity.Kind() != wire.Client {
		return false
	}
	before := len(c.seen)
	c.seen = slices.DeleteFunc(c.seen, func(old client) bool {
		return old.entity == m.From.Entity && old.software == m.Software && old.lacks == m.Lacks
	})
	isNew := len(c.seen) == before
	if len(c.seen) == maxClients {
		c.seen = slices.Delete(c.seen, 0, 1)
	}
	c.seen = append(c.seen, client{m.From.Entity, m.Software, m.Lacks, now})
	return isNew
}

// Report returns the recorded clients whose last request was no more than Memory ago.
func (c *Clients) Report(now time.Duration) []wire.OldClient {
	var list []wire.OldClient
	for _, s := range c.seen {
		if age := now - s.at; age <= Memory {
			list = append(list, wire.OldClient{
				Entity: s.entity.String(), Software: printable(s.software),
				Features: (osdmap.SupportedFeatures() &^ s.lacks).Client(), Age: wire.Millis(age / time.Millisecond),
			})
		}
	}
	return list
}

// printable truncates a string received from a peer and removes control characters, because the string ends up in
// messages and the cluster log.
func printable(s string) string {
	runes := slices.DeleteFunc([]rune(s), func(r rune) bool { return !unicode.IsPrint(r) })
	return strings.TrimSpace(string(runes[:min(len(runes), maxSoftware)]))
}
