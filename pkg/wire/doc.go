// Package wire encodes and decodes Zeph's messages. It opens no sockets.
//
// A message is one ZeroMQ frame: a 128-byte header, a CBOR body, bulk data, and tags where the
// mode has them.
//
//	offset  size  field      meaning (integers are little-endian)
//	     0     4  magic      'Z' 'E' 'P' 'H'
//	     4     1  version    1; a reader refuses versions it does not know
//	     5     1  mode       how the payload is protected, see Mode
//	     6     2  type       what the body holds, see Type
//	     8     4  payload    bytes of body and bulk: the frame's less 128 and the mode's tags
//	    12     1  need       the least authority that the request asks for, see Need
//	    13     1  kind       what sort of entity the sender is, see Kind
//	    14     2  flags      reply, failed, …, see Flags
//	    16    16  session    chosen by the side that answered the hello; zeros in a hello
//	    32     8  counter    from 1, strictly rising, for each session and direction
//	    40     8  request    chosen by the requester, repeated in the answer; 0: one way
//	    48     8  clock      the sender's, in milliseconds since 1970; for people and measurements
//	    56     8  gid        identifies this run of the sender: random, never 0, never used again
//	    64    32  entity     the sender's name, such as osd.3, in printable ASCII, then zeros
//	    96     4  epoch      of the sender's osdmap; 0: the sender has no osdmap
//	   100     4  body       bytes of the payload that are the CBOR body; the rest is bulk
//	   104     8  trace      identifies an operation on its way through the cluster, and requests times in the answers; 0: not traced
//	   112    16  caps       first 16 bytes of the SHA-256 of the ticket that the sender has shown; zeros: none
//
// docs/reference/wire.md describes the whole format, for authors of clients in any language. Its tables are generated from this package: from
// the table above, the constants with their comments, and the struct tags.
//
// ParseHeader and ParseBody accept any input. They return a header or body, or an *Error whose code gives the reason, and never
// panic. The memory of a body is bounded by a multiple of its encoded length. A body does not refer to the input. The strings of
// the most frequent bodies (see scan.go) share one copy of the input, so a program that keeps a name for long should clone it.
// Decoding into a struct again reuses its slices.
//
// Decoding is tolerant: integers may be longer than necessary, keys may come in any order, and unknown keys are ignored, unless the
// request has the flag MustUnderstand. Encoding is strict: a value has one encoding.
//
// Types, codes, steps and the keys of bodies may be added, but never removed or reused. testdata has the numbers that are taken.
package wire

//go:generate go run ../../scripts/wiredoc -root ../..
