package paged

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

const (
	keepFor   = time.Minute     // a result is dropped this long after the last request for it
	idleAfter = 5 * time.Second // or after this long, if the cache is full
	// entryBytes is charged for each entry in addition to its command, so that the limit also bounds their number.
	entryBytes = 1 << 10
)

// Cache holds the large results that clients are fetching. Equal results are stored once. It exceeds its limit by at
// most one result, so that a result of any size gets its turn.
type Cache struct {
	limit, bytes int
	results      map[hash]*result
	entries      map[key]*entry
	pace         pace
}

type hash = [sha256.Size]byte

// result is the JSON that a command has returned.
type result struct {
	json    []byte
	hash    hash
	entries int // number of entries that refer to it
}

// key is all that the request for a page says about its result.
type key struct {
	client  core.Peer
	command string // with its arguments, except for the offset
	first   uint64 // length of the first page, in bytes
}

// entry is one client's claim to a result.
type entry struct {
	result  *result
	readers int // first pages sent minus last pages sent
	usedAt  time.Duration
}

// NewCache returns a cache that holds about limit bytes.
func NewCache(limit int) *Cache {
	return &Cache{limit: limit, results: make(map[hash]*result), entries: make(map[key]*entry)}
}

// Page is a part of a result.
type Page struct {
	Bulk           []byte
	Size, Checksum uint64 // see wire.CommandReply
}

// IsLater reports whether a command asks for a later page of a result.
func IsLater(cmd *wire.Command) bool {
	_, isGiven := cmd.Arg(offsetArg)
	return isGiven
}

// First returns the first page of a command's result, and keeps the result if more pages follow. If the cache is full
// of results that clients are still fetching, it returns Busy, because evicting those would let no client finish.
func (c *Cache) First(now time.Duration, client core.Peer, cmd *wire.Command, json []byte) (Page, *wire.Error) {
	c.pace.add(now, cmd.Name, len(json))
	if len(json) <= PageBytes {
		return Page{Bulk: json, Size: uint64(len(json))}, nil
	}
	if !c.makeRoom(now) {
		return Page{}, wire.Busy.Errorf("%s: too many clients are fetching large replies", cmd.Name)
	}
	sum := sha256.Sum256(json)
	r := c.results[sum]
	if r == nil {
		r = &result{json: json, hash: sum}
		c.results[sum] = r
		c.bytes += len(json)
	}
	k := c.keyFor(client, cmd, r)
	e := c.entries[k]
	if e == nil {
		e = &entry{result: r}
		c.entries[k] = e
		c.bytes += k.bytes()
		r.entries++
	}
	e.readers++
	e.usedAt = now
	return r.page(0, k.first), nil
}

// keyFor chooses the length of a result's first page, which must differ from the lengths in the client's other results.
func (c *Cache) keyFor(client core.Peer, cmd *wire.Command, r *result) key {
	k := key{client: client, command: identity(cmd)}
	for n := uint64(binary.BigEndian.Uint32(r.hash[8:])); ; n++ {
		k.first = 1 + n%(PageBytes-1) // never 0 or a full page
		if e := c.entries[k]; e == nil || e.result == r {
			return k
		}
	}
}

// Later returns the page that a command's offset asks for.
func (c *Cache) Later(now time.Duration, client core.Peer, cmd *wire.Command) (Page, *wire.Error) {
	text, _ := cmd.Arg(offsetArg)
	offset, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return Page{}, wire.Denied.Errorf("%s: offset %q: expected the number of bytes received", cmd.Name, text)
	}
	k := key{client, identity(cmd), offset % PageBytes}
	e := c.entries[k]
	if e == nil {
		return Page{}, wire.Overtaken.Errorf("%s: the rest of this reply is no longer available; repeat the command", cmd.Name)
	}
	e.usedAt = now
	if offset+PageBytes >= uint64(len(e.result.json)) {
		e.readers = max(0, e.readers-1) // the entry stays while there is room, in case this reply is lost
	}
	return e.result.page(offset, PageBytes), nil
}

// Expire drops the results that no client has asked for in a long time.
func (c *Cache) Expire(now time.Duration) {
	c.drop(func(e *entry) bool { return now-e.usedAt >= keepFor })
}

// makeRoom reports whether the cache is below its limit. If necessary, it drops completely fetched results, and then
// those that seem abandoned.
func (c *Cache) makeRoom(now time.Duration) bool {
	if c.bytes >= c.limit {
		c.drop(func(e *entry) bool { return e.readers == 0 })
	}
	if c.bytes >= c.limit {
		c.drop(func(e *entry) bool { return now-e.usedAt >= idleAfter })
	}
	return c.bytes < c.limit
}

func (c *Cache) drop(isUnwanted func(*entry) bool) {
	for k, e := range c.entries {
		if isUnwanted(e) {
			delete(c.entries, k)
			c.bytes -= k.bytes()
			c.release(e.result)
		}
	}
}

// release removes a reference to a result.
func (c *Cache) release(r *result) {
	r.entries--
	if r.entries == 0 {
		delete(c.results, r.hash)
		c.bytes -= len(r.json)
	}
}

func (k key) bytes() int { return entryBytes + len(k.command) }

// page returns up to n bytes from an offset.
func (r *result) page(offset, n uint64) Page {
	size := uint64(len(r.json))
	return Page{Bulk: r.json[min(offset, size):min(offset+n, size)], Size: size, Checksum: checksum(r.hash)}
}

// checksum shortens a result's hash to wire.CommandReply.Checksum, which is never 0.
func checksum(h hash) uint64 { return binary.BigEndian.Uint64(h[:]) | 1 }

// identity returns a text that is the same for all pages of a command, whatever the order of its arguments.
func identity(cmd *wire.Command) string {
	var args []string
	for _, a := range cmd.Args {
		if a.Name != offsetArg {
			args = append(args, a.Name+"="+a.Value)
		}
	}
	slices.Sort(args)
	return fmt.Sprintf("%s %q", cmd.Name, args)
}
