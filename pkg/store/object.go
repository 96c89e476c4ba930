package store

import "zeph/pkg/osdmap"

// Info describes an object without its contents.
type Info struct {
	Size     uint64 // length of the data in bytes, holes included
	OmapRows uint64
	Version  Version          // as set by the last SetVersion
	Modified osdmap.UnixMilli // as set by the last SetVersion

	Shard     uint8  // as set by the last SetShardVersion; 0 if the object is not a shard
	OmapBytes uint64 // total length of a shard's omap keys and values; always 0 for other objects (see OmapBytes)
}

// Item is an object in a listing.
type Item struct {
	Key     Key
	Info    Info
	Damaged bool // the record is corrupt, so Info is zero
}

// Attr is an attribute of an object. Attributes are sorted by name, and names are unique.
type Attr struct {
	Name  string
	Value []byte
}

// Row is a key-value pair in an omap or a PG. Rows are sorted bytewise by key, and keys are unique.
type Row struct {
	Key   string
	Value []byte
}

// AfterRow returns the smallest key after key. Use it to resume a listing, or as the end of a range that contains only
// key.
func AfterRow(key string) string { return key + "\x00" }

// LogEntry is an entry of a PG's log. The store does not interpret Entry.
type LogEntry struct {
	Version Version
	Entry   []byte
}

// PGState describes a PG, excluding its objects, log and key-value pairs.
type PGState struct {
	Span  Span
	Info  []byte  // as set by the last SetInfo
	Head  Version // version of the newest log entry; appended entries must be newer
	Stats PGStats

	// LostWrites is set if the PG's object records are intact but differ from what was last written. This means that
	// the disk has lost a write, so objects may be stale or missing. MakePG clears the flag.
	LostWrites bool
}

// PGStats summarizes the contents of a PG.
type PGStats struct {
	Objects    uint64
	Bytes      uint64 // sum of the objects' sizes, holes included
	OmapRows   uint64 // omap entries of all objects
	LogEntries uint64 // expected number of log entries; if the log has a different number, it is corrupt
	Clones     uint64 // how many of Objects are clones
	CloneBytes uint64 // the part of Bytes that belongs to clones, including shared blocks
}
