// Package wire encodes and decodes Zeph's messages. It opens no sockets.
//
// A message is one ZeroMQ frame: a 128-byte header, a CBOR body, bulk data, and authentication tags if the mode uses
// them.
//
//	offset  size  field      meaning (integers are little-endian)
//	     0     4  magic      'Z' 'E' 'P' 'H'
//	     4     1  version    1; a reader rejects versions it does not know
//	     5     1  mode       how the payload is protected, see Mode
//	     6     2  type       what the body holds, see Type
//	     8     4  payload    bytes of body and bulk: frame length minus header and tags
//	    12     1  need       the permissions that the request requires, see Need
//	    13     1  kind       what sort of entity the sender is, see Kind
//	    14     2  flags      reply, failed, …, see Flags
//	    16    16  session    chosen by the side that received the hello; zeros in a hello
//	    32     8  counter    starts at 1 and increases strictly, per session and direction
//	    40     8  request    chosen by the requester, echoed in the reply; 0: one way
//	    48     8  clock      the sender's wall clock, in milliseconds since 1970; for display and measurements
//	    56     8  gid        identifies the sender's incarnation: random, never 0, never reused
//	    64    32  entity     the sender's name, such as osd.3, in printable ASCII, then zeros
//	    96     4  epoch      the sender's osdmap epoch; 0: the sender has no osdmap
//	   100     4  body       bytes of the payload that are the CBOR body; the rest is bulk
//	   104     8  trace      identifies a traced operation and requests timings in the replies; 0: not traced
//	   112    16  caps       first 16 bytes of the SHA-256 of the sender's ticket; zeros: none
//
// docs/reference/wire.md describes the whole format, for authors of clients in any language. Its tables are generated
// from this package: from the table above, the constants with their comments, and the struct tags.
//
// ParseHeader and ParseBody are safe for arbitrary input and never panic: they return a header or body, or an *Error
// whose code gives the reason. A decoded body does not retain the input, and Type.DecodedSize bounds its memory in
// advance. In the most frequent bodies (see scan.go) all strings share one copy of the input, so a caller that
// keeps a name for a long time should clone it. Decoding into an existing struct reuses its slices.
//
// Decoding is tolerant: integers need not use the shortest encoding, keys may come in any order, and unknown keys are
// ignored unless the request has the MustUnderstand flag. Encoding is canonical: each value has exactly one encoding.
//
// Message types, error codes, step kinds and body keys may be added, but are never removed or reused. The testdata
// directory records the numbers in use.
package wire

//go:generate go run ../../test/wiredoc -root ../..
