package store

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// Op is one operation of a transaction. Its Kind determines which fields it uses. The methods of
// Txn create it.
type Op struct {
	Kind     OpKind
	Key      Key         // for operations on an object
	PG       osdmap.PGID // for operations on a PG
	Off, Len uint64      // range of an object's data, in bytes; Len is its new length for OpTruncate
	Name     string      // name of an attribute
	From, To string      // range of rows, To excluded; To "": up to the end
	Data     []byte      // data to write, value of an attribute, or info
	Rows     []Row
	Entries  []LogEntry
	Version  Version          // version of an object's last write, or of a log entry
	Modified osdmap.UnixMilli // when an object's last write was ordered
	Count    uint32           // pg_num, or number of objects to remove
}

// OpKind is the type of an operation. An operation creates the object that it names if it does not
// exist. The exceptions are those marked as removing: they do nothing if their target does not
// exist.
type OpKind uint8

// The operations.
const (
	OpTouch      OpKind = iota + 1 // creates an empty object if it does not exist
	OpWrite                        // writes Data at Off; a hole in front of it reads as zeros
	OpWriteFull                    // replaces the data of the object by Data, and leaves the rest
	OpZero                         // makes Len bytes from Off read as zeros, up to the end of the object; removing
	OpTruncate                     // truncates the data to Len bytes, or extends it with zeros
	OpRemove                       // removes the object, with its attributes and omap; removing
	OpSetAttr                      // sets the attribute Name to Data
	OpRemoveAttr                   // removes the attribute Name; removing
	OpSetOmap                      // sets Rows in the omap; they must be sorted
	OpDeleteOmap                   // deletes a range of rows in the omap; removing
	OpSetVersion                   // sets Version and Modified
	OpMakePG                       // creates a PG of a pool with Count PGs if it does not exist
	OpSetInfo                      // replaces the info of the PG by Data
	OpAppendLog                    // appends Entries to the log; each must be newer than the one before and the log's head
	OpTrimLog                      // removes the log entries up to and including Version
	OpRewindLog                    // removes the log entries after Version, which becomes the log's head unless that is older
	OpSetRows                      // sets Rows of the PG; they must be sorted
	OpDeleteRows                   // deletes a range of the PG's rows
	OpRemovePG                     // removes the first Count objects of the PG; if none is left, removes the PG
	OpSplitPG                      // divides the PG of a pool with Count PGs in two
	opKinds
)

var opNames = [opKinds]string{
	OpTouch: "touch", OpWrite: "write", OpWriteFull: "write full", OpZero: "zero", OpTruncate: "truncate",
	OpRemove: "remove", OpSetAttr: "set attr", OpRemoveAttr: "remove attr", OpSetOmap: "set omap",
	OpDeleteOmap: "delete omap", OpSetVersion: "set version", OpMakePG: "make pg", OpSetInfo: "set info",
	OpAppendLog: "append log", OpTrimLog: "trim log", OpRewindLog: "rewind log", OpSetRows: "set rows",
	OpDeleteRows: "delete rows", OpRemovePG: "remove pg", OpSplitPG: "split pg",
}

// String returns the name of the operation.
func (k OpKind) String() string {
	if k > 0 && k < opKinds {
		return opNames[k]
	}
	return fmt.Sprintf("operation %d", uint8(k))
}

// OnObject reports whether the operation concerns an object and not a PG.
func (k OpKind) OnObject() bool { return k >= OpTouch && k <= OpSetVersion }

// Makes reports whether the operation creates its object if necessary.
func (k OpKind) Makes() bool {
	switch k {
	case OpZero, OpRemove, OpRemoveAttr, OpDeleteOmap:
		return false
	}
	return k.OnObject()
}
