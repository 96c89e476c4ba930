// Package inproc connects messengers within one process, without sockets. Go tests use it, including to run whole
// clusters in one process.
//
//	dialled Conn ── Writev ──▶ pipe, at most 256 KiB ──▶ Read ── accepted Conn
//	             ◀── Read ──── pipe, at most 256 KiB ◀── Writev ──
//
// Each Transport is a separate network: a listener on one Transport cannot be reached from another. An endpoint is
// inproc://NAME. Listening on inproc:// or inproc://* chooses a free name.
//
// As with TCP, a full pipe blocks its writer, an empty one blocks its reader, and both ends detect when the connection
// is closed. The handshake compares the socket patterns of the two ends without sending any bytes. Goroutines block
// only on channels, so the package works under testing/synctest.
package inproc
