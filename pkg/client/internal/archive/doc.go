// Package archive reads and writes the PAX tar streams that hold a pool's objects. docs/reference/archive-format.md
// specifies them.
//
//	archive.json          what was exported
//	omaps/objects/b       an omap precedes its object
//	objects/b             an object's data; the rest of the object is a record in the member's PAX comment
//	end                   the closing record
//
// Each record holds the checksum of its member's content, so an object can be verified before it is restored. The
// closing record covers all headers, which detects members that are missing, repeated or renamed.
//
// Only the first and last member differ between two archives of the same objects. Other headers depend only on the
// members shortly before them, so that a tool such as restic can deduplicate archives. Keep offsets, counts, ids and
// the time of the export out of them.
//
//	record.go    records, and the limits that an object must meet
//	omap.go      an encoded omap, which spills into a temporary file
//	paths.go     maps object names to paths that are safe to extract
//	tar.go       tar headers and sparse maps, which archive/tar cannot write
//	label.go     links each member to earlier ones
//	echo.go      repeats the names of earlier objects
//	nested.go    lists the objects that hold archives of the same pool
//	unsaved.go   lists the objects that a backup could not read
//	member.go    parses and finds a member's headers
//	source.go    the reader's input
//	resync.go    continues after corrupt headers, and tells the archive's members from a nested archive's
//	trail.go     the part of that which uses labels
//	writer.go, reader.go
package archive
