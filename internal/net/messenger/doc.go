// Package messenger sends and receives the messages of daemons and clients, over any kind of connection. A peer that
// hangs, misbehaves or floods the messenger is disconnected, without affecting other peers.
//
//	daemon or client   Link.Call, Send        Handler, PeerEvent      Publish   Report
//	                       │                        ▲                    │         │
//	this package       Link ─▶ Session ◀────────▶ Session           subscribers  reporter
//	                    outbox, calls, credit     inbox                  │         │
//	                       │ frames                 ▲ frames             ▼         ▼
//	Transport          Conn DEALER ───────────▶ ROUTER Conn          PUB ▶ SUB  PUSH ▶ PULL
//
// # Sessions
//
// A session is a connection that has completed the hello handshake. It carries one class of traffic between specific
// incarnations of two entities. The side that dialled sends requests, and the other side replies. Both may send one-way
// messages. Messages arrive in the order in which they were sent, each at most once. When a session closes, a PeerEvent
// with Kind Reset follows its last message.
//
// A Link is the dialing side's handle for its sessions with one peer. When a session closes, the link redials after 20
// ms, and then with randomized backoff of up to 500 ms. Link.Wake skips the remaining delay. With Config.Lazy, a link
// redials only when there is a message to send. So does a link between OSDs whose last dial was refused. An OSD also
// paces its first dials to other OSDs (see dialQueue), and backs off for up to 8 s from one that is busy.
//
// # Authentication
//
// With Config.Auth, the hello handshake authenticates both sides by their keys (protocol 18), and Session.Who returns
// the peer's authenticated identity. A session is sealed if it carries secrets or if authentication is required. In a
// sealed session, everything but the header is encrypted and every byte is authenticated.
//
// # Calls
//
// A call completes exactly once, and no later than its deadline:
//
//	reply         a Message, or a *Refusal if the peer replied with an error
//	ErrDown       there is no session: nothing was sent
//	ErrQueueFull  too much is queued: nothing was sent
//	ErrTooLarge   the message is longer than the class or the peer allows: nothing was sent
//	ErrReset      the session closed: the peer may or may not have executed the request
//	deadline      context.DeadlineExceeded or Canceled: likewise
//	ErrClosed     the messenger or link was closed: likewise
//
// # Slow links
//
// The deadline of a request with Message.Elastic moves while the connection is making progress with the request, or
// with messages that its reply may be queued behind. Config.OnBacklog lets the caller suspend its own timers too.
//
// # Limits
//
// No peer can make a messenger use more memory than Limits allow. The limits count bytes, both per session and across
// all sessions of a class:
//
//	queued for a peer         Outbox. Beyond it, Send returns ErrQueueFull. Replies may use Reserve in addition.
//	                          A peer that lets this fill up is not reading, and is disconnected.
//	queued in total           Send. Beyond it, a peer's replies must fit in Reserve, including replies to calls
//	                          that it has abandoned, unless Config.Replies applies.
//	                          Blocked sessions are closed until the total fits again.
//	queued for all clients    Config.Replies. Beyond it, large replies to reads are replaced with wire.Busy.
//	sent by a peer            Window. A peer that has sent more than this without a Credit is disconnected.
//	replies from a peer       Each call reserves the size of its reply in the peer's queue, so a peer that reads
//	                          slowly is not disconnected as long as it respects its reservations.
//	received in total         Config.Budget, or Receive. When it is full, sessions wait in line and tell their
//	                          peers. A session that holds memory is closed only if it stalls or trickles.
//	connections, no hello     Strangers. Silent ones are closed first, then slow ones. If there are none, the next
//	                          connection waits.
//	sessions with clients     Clients. Idle ones are closed first. If there are none, the new one is rejected.
//	hung peers                Disconnected if less than 4 KiB is transferred within Stall while more is waiting.
//
// # Memory
//
// Bulk payloads are not copied, so they must not be modified between Send and the call to Free, or between receipt and
// Release. Received messages are stored in reused buffers, with the bulk payload page-aligned. Small messages are
// copied once on each side.
//
// # Parts of a session
//
// A Session consists of parts that own their state, and share the connection and one lock through sessionBase:
//
//	handshake   exchanges the hellos and authenticates the peer
//	calls       outstanding requests: their deadlines, and the space reserved for their replies
//	outbox      admits outgoing messages, holds them until there is credit, and encodes them
//	writer      writes encoded frames, in batches
//	receiver    reads, checks and delivers incoming messages, and returns their credit
//
// # Goroutines
//
// A session has two goroutines. The reader receives messages and invokes Handler and the calls' done functions. The
// flusher sends whatever a sender could not write without blocking (see write.go). No lock is held while a goroutine
// waits, so the package also works in a testing/synctest bubble. Close waits for all goroutines.
//
// # Files
//
//	messenger.go, config.go, errors.go          the Messenger, its settings and errors
//	link.go, redial.go, dialqueue.go            the dialling side, its backoff and its pacing
//	session.go, sessionbase.go, hello.go        a session from hello to close
//	party.go, prove.go, proofqueue.go           authentication, and which peers must authenticate
//	ticketcache.go                              tickets that have already been verified
//	message.go, buffer.go                       messages and their memory
//	call.go, calls.go, calltable.go             outstanding requests
//	reserve.go                                  room for their replies in the peer's queue
//	outbox.go, batch.go, section.go, write.go   sending
//	turn.go                                     writing one goroutine's messages together
//	framereader.go, frame.go, read.go, unread.go   receiving
//	slices.go                                   encrypting and decrypting large payloads one slice at a time
//	credit.go, budget.go, charge.go             per-session flow control, and the daemon's memory budget
//	replybudget.go                              the daemon's memory for replies to clients
//	line.go, evict.go                           waiting for memory, and closing sessions that withhold it
//	downlink.go                                 how quickly a peer takes large messages
//	accept.go, stranger.go, inbound.go          connections that peers dialled
//	clients.go                                  the limit on sessions with clients
//	publish.go, subscribe.go, report.go         hints and reports, which are outside of sessions
//	reportseal.go                               encrypting reports
//	watchdog.go, transit.go                     progress of connections, and closing those that hang
//	flow.go, repetition.go                      waiting for a slow link instead of sending again
//	transport.go, peer.go, peername.go          what a transport implements, and how peers are named
//	copy.go                                     keeps a copied cluster apart from its original
//	stats.go, wirelog.go, tap.go                statistics, the wire log and live message inspection
package messenger
