package core

import "zeph/pkg/wire"

// Stop is an event that asks a daemon to shut down gracefully, as SIGTERM does. The core stops serving, notifies its
// peers, and then returns Exit. The runtime waits only a limited time for that Exit.
type Stop struct{}

// Ready reports that the daemon has started serving. A core emits it only once.
type Ready struct{}

// Rename gives the daemon a new gid, so that its peers treat it as a new incarnation. The addresses stay the same.
//
// After a Rename, messages are sent with the new gid, over new sessions. Each old session closes with a SessionReset,
// and its calls fail with ErrReset. The core must still complete the requests that arrived over old sessions, but the
// replies are not sent. Messages to the old gid that have not arrived yet are discarded.
//
// Until its first Rename, a daemon uses the gid chosen by its runtime. An OSD stores a new gid, then renames itself,
// and then boots (protocol 1.1 to 1.4).
type Rename struct {
	GID wire.GID
}
