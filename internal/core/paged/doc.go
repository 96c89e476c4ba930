// Package paged transfers a command's result that is too large for one message (protocol 14.26). The daemon keeps the
// result in a Cache, and the client collects it with a Fetch.
//
//	client                                daemon
//	pg ls                     ──▶         computes the result, and keeps it
//	                          ◀──         the first n bytes, the total size and a checksum
//	pg ls offset=n            ──▶         finds the result by client, command, arguments and n
//	                          ◀──         the next PageBytes
//	pg ls offset=n+PageBytes  ──▶         …
//
// A client may run the same command twice at once, and its request identifies a result only by the offset. The length n
// of the first page is therefore derived from the result's hash. All other pages but the last are full, so every offset
// that the client sends, modulo PageBytes, is n. Two results can have the same n only if the first has left the cache,
// once in half a million times, and the client catches that with the checksum.
package paged

// PageBytes is the maximum length of a page.
const PageBytes = 512 << 10

// offsetArg is the argument with which a client asks for a later page.
const offsetArg = "offset"
