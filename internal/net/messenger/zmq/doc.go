// Package zmq implements messenger.Transport with the ZeroMQ wire protocol (ZMTP) over TCP and Unix sockets. It is the
// only package that imports the zmq4 library.
//
//	peer ── greeting ──▶ guard ── greeting ──▶ zmq4.Open      Handshake, with a deadline
//	peer ── READY ─────▶ guard ── READY ─────▶ zmq4.Open
//	peer ── frames ───────────────────────────▶ Conn.Read     after the handshake
//	peer ◀─────────────────────────────────────  Conn.Writev
//
// The zmq4 library trusts its peers: an invalid frame length, a property that overruns its frame or an unknown socket
// type crashes the process, and a silent peer blocks the handshake forever. A guard therefore sits between the peer and
// the library during the handshake. The guard reads the greeting and one READY command, and passes on only bytes that
// it has validated.
//
// After the handshake, the transport from New passes bytes directly to and from the socket. In the one from NewZMQ4,
// the library reads and writes every message, once the frame's flags and length have been checked:
//
//	peer ── frames ────▶ buffer ──▶ zmq4.Conn.RecvMsg ──▶ Conn.Read
//	peer ◀────────────── buffer ◀── zmq4.Conn.SendMsg ◀── Conn.Writev
//
// The connections use ZMTP 3.0 with the NULL security mechanism. The peer may be a libzmq or zmq4 socket. The Identity
// property of the peer's READY command must have a valid length, and is otherwise ignored.
//
// # Endpoints
//
//	tcp://127.0.0.1:7100    IPv4; when listening, port 0 lets the kernel choose a port
//	tcp://[::1]:7100        IPv6
//	tcp://host:7100         a host name, which is resolved when listening or dialling
//	ipc:///run/zeph/osd.0   a Unix socket that only its owner can use
//	ipc://                  a Unix socket in a new directory; only for listening
//	ipc://@zeph-osd.0       an abstract Unix socket (Linux), which every user of the machine can dial
//	fd://3                  a listening socket that this process inherited
//
// Listen replaces a stale socket file. It returns an error if another process is listening on the file, or if the file
// is not a socket.
//
// # Files
//
//	transport.go, settings.go, endpoint.go   the Transport, its settings, and endpoint syntax
//	listener.go, conn.go                     accepting, and one connection
//	guard.go, greeting.go, ready.go          the handshake
//	library*.go                              messages through the library
//	property.go                              metadata properties in the handshake
//	ipc*.go, fd_*.go                         socket files, and inherited sockets
//	writev_*.go, peek_*.go, sockopt*.go      system calls
//	read_*.go, sendfile_linux.go             cheap reads, and sending from a file
//	gauge_linux.go, arrival_linux.go         Linux-only system calls
package zmq
