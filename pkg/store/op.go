package store

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// Op is one operation of a transaction. Its Kind determines which fields it uses. Use the methods of Txn to create one.
type Op struct {
	Kind     OpKind
	Key      Key         // for operations on an object
	PG       osdmap.PGID // for operations on a PG
	Off, Len uint64      // byte range in the object's data; for OpTruncate, Len is the new size
	Name     string      // name of an attribute
	From, To string      // key range [From, To); an empty To means no upper bound
	Data     []byte      // object data, attribute value or PG info, depending on Kind
	Rows     []Row
	Entries  []LogEntry
	Version  Version          // version of an object's last write, or of a log entry
	Modified osdmap.UnixMilli // when the primary accepted the object's last write
	Count    uint32           // pg_num for OpMakePG and OpSplitPG; object count for OpRemovePG
	Shard    uint8            // for OpSetVersion: the shard number, or 0 for an object that is not erasure coded
	Source   *Key             // for the clone and move operations: the object to copy from
}

// OpKind is the type of an operation. An operation on an object creates the object if necessary, except for the kinds
// marked "removing" below, which do nothing if the object does not exist.
type OpKind uint8

// The kinds of operation.
const (
	OpTouch      OpKind = iota + 1 // creates an empty object if it does not exist
	OpWrite                        // writes Data at Off; any hole before it reads as zeros
	OpWriteFull                    // replaces the object's data with Data, keeping attributes and omap
	OpZero                         // zeroes Len bytes at Off, without extending the object ("removing")
	OpTruncate                     // truncates the data to Len bytes, or extends it with zeros
	OpRemove                       // removes the object, with its attributes and omap ("removing")
	OpSetAttr                      // sets the attribute Name to Data
	OpRemoveAttr                   // removes the attribute Name ("removing")
	OpSetOmap                      // sets Rows in the omap; they must be sorted
	OpDeleteOmap                   // deletes a key range from the omap ("removing")
	OpSetVersion                   // sets Version, Modified and Shard
	OpMakePG                       // creates the PG if it does not exist; Count is the pool's pg_num
	OpSetInfo                      // replaces the PG's info with Data
	OpAppendLog                    // appends Entries, which must be in order and newer than the log's head
	OpTrimLog                      // removes the log entries up to and including Version
	OpRewindLog                    // removes the log entries after Version, and moves the head back to it
	OpSetRows                      // sets the PG's own key-value pairs from Rows, which must be sorted
	OpDeleteRows                   // deletes a range of the PG's own key-value pairs
	OpRemovePG                     // removes the first Count objects of the PG; removes the PG too if none are left
	// splits the PG in two; Count is the pool's pg_num before the split, or any pg_num that gives the PG the same span
	OpSplitPG
	OpXor       // XORs Data into the bytes at Off
	OpKeep      // makes the transaction undoable; Version identifies the kept write
	OpUndo      // reverts the PG's kept writes after Version
	OpSettle    // drops the PG's kept writes up to and including Version
	OpClone     // replaces the object with a copy of Source
	OpCloneOmap // copies the next slice of Source's omap; never creates the object
	OpMove      // replaces the object with Source, its temporary object
	OpMoveOmap  // moves the next slice of Source's omap; never creates the object
	// shares the blocks that the object has in common with its family; never creates the object
	OpDeduplicate
	OpSetAttrs // replaces all attributes with Rows, which must be sorted
	opKinds
)

var opNames = [opKinds]string{
	OpTouch: "touch", OpWrite: "write", OpWriteFull: "write full", OpZero: "zero", OpTruncate: "truncate",
	OpRemove: "remove", OpSetAttr: "set attr", OpRemoveAttr: "remove attr", OpSetOmap: "set omap",
	OpDeleteOmap: "delete omap", OpSetVersion: "set version", OpMakePG: "make pg", OpSetInfo: "set info",
	OpAppendLog: "append log", OpTrimLog: "trim log", OpRewindLog: "rewind log", OpSetRows: "set rows",
	OpDeleteRows: "delete rows", OpRemovePG: "remove pg", OpSplitPG: "split pg", OpXor: "xor", OpKeep: "keep",
	OpUndo: "undo", OpSettle: "settle", OpClone: "clone", OpCloneOmap: "clone omap", OpMove: "move",
	OpMoveOmap: "move omap", OpDeduplicate: "deduplicate", OpSetAttrs: "set attrs",
}

// String returns the name of the operation.
func (k OpKind) String() string {
	if k > 0 && k < opKinds {
		return opNames[k]
	}
	return fmt.Sprintf("operation %d", uint8(k))
}

// OnObject reports whether the operation applies to an object rather than a PG.
func (k OpKind) OnObject() bool {
	return (k >= OpTouch && k <= OpSetVersion) || k == OpXor || (k >= OpClone && k < opKinds)
}

// Makes reports whether the operation creates its object if necessary.
func (k OpKind) Makes() bool {
	switch k {
	case OpZero, OpRemove, OpRemoveAttr, OpDeleteOmap, OpCloneOmap, OpMoveOmap, OpDeduplicate:
		return false
	}
	return k.OnObject()
}
