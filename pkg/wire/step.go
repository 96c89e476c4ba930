package wire

// Step is one operation on an object. The steps of a request are applied in order, atomically.
type Step struct {
	Op StepOp `cbor:"1,keyasint"`
	// For "is xattr" in a write: set the attribute if it is missing or void, or if the sender may not read.
	OrSet  bool   `cbor:"6,keyasint,omitzero"`
	Offset uint64 `cbor:"2,keyasint,omitzero"` // offset in the object, in bytes
	// length in bytes; for a step that lists the omap, the number of keys
	Length  uint64    `cbor:"3,keyasint,omitzero"`
	Name    string    `cbor:"4,keyasint,omitzero"` // attribute name or omap key
	Version PGVersion `cbor:"5,keyasint,omitzero"` // expected version
}

// StepOp is the operation of a step. Operations may be added, but a number never changes its meaning.
type StepOp uint8

// The step operations. If one step fails, the whole request fails. Each has a row in stepOps.
const (
	StepCreate      StepOp = 1  // creates an empty object unless it exists
	StepWrite       StepOp = 2  // writes at the offset; a hole before it reads as zeros
	StepWriteFull   StepOp = 3  // replaces all bytes of the object
	StepAppend      StepOp = 4  // writes at the end
	StepTruncate    StepOp = 5  // truncates the object at the offset, or extends it to the offset with zeros
	StepZero        StepOp = 6  // sets a range of the object to zeros
	StepRemove      StepOp = 7  // removes the object, with its attributes and omap
	StepSetXattr    StepOp = 8  // sets an attribute
	StepRemoveXattr StepOp = 9  // removes an attribute
	StepSetOmap     StepOp = 10 // sets an omap key
	StepRemoveOmap  StepOp = 11 // removes an omap key
	StepClearOmap   StepOp = 12 // removes every omap key
	StepExists      StepOp = 13 // fails unless the object exists
	StepAbsent      StepOp = 14 // fails if the object exists
	StepIsVersion   StepOp = 15 // fails unless the object has the given version
	StepIsXattr     StepOp = 16 // fails unless the attribute has the given value
	StepRead        StepOp = 17 // reads a range, stopping at the end of the object; length 0: read to the end
	StepStat        StepOp = 18 // reads only the version, size and modification time, which every reply carries
	StepGetXattr    StepOp = 19 // reads an attribute
	StepListXattrs  StepOp = 20 // reads all attributes, as Pairs
	StepGetOmap     StepOp = 21 // reads the value of an omap key
	StepListOmap    StepOp = 22 // reads up to length omap entries after the name, as Pairs; length 0: as many as fit
	StepCountXattrs StepOp = 23 // fails unless the number of attributes with the prefix name equals length

	StepRemoveOmapRange StepOp = 24 // removes the omap keys from the name up to, but not including, the key in the bulk
	StepSetModified     StepOp = 25 // sets this write's modification time to the offset, in milliseconds since 1970
	StepScanOmap        StepOp = 26 // like list omap, but a page may have up to 65,000 entries and about offset bytes
	StepHadOmap         StepOp = 27 // fails unless the key had this value before the request; a missing key is empty
	StepHadData         StepOp = 28 // fails unless the zero-padded data had these bytes at the offset before the request

	StepXor StepOp = 29 // XORs bytes into a parity shard at the offset; only a primary may send it, in a sub-write

	StepClone     StepOp = 30 // replaces a clone with its object, up to the first omap slice; only in a sub-write
	StepCloneOmap StepOp = 31 // copies the next omap slice from an object to its clone; only in a sub-write

	// The offset of these two steps is a snapshot's id. If they have a name, they leave out the attributes that start
	// with it. Each must be the last step of its request, and only comparisons may precede it.
	StepRollback    StepOp = 32 // restores the object from the snapshot at the offset, except attributes with prefix name
	StepMatchesSnap StepOp = 33 // fails if the same rollback step would change the object

	StepRestore StepOp = 34 // like clone, but replaces an object with its clone of the given version; only in a sub-write

	StepInitXattr  StepOp = 35 // creates the object with this attribute; does nothing if the object exists
	StepRemoveVoid StepOp = 36 // removes the object if its only attribute is zeph.kind with the value void
)

// Uses is a set of flags that specifies which requests may contain a step and which fields the step uses.
type Uses uint8

// The flags in Uses.
const (
	InWrite     Uses = 1 << iota // may be part of a write
	InRead                       // may be part of a read
	UsesOffset                   // the step uses Step.Offset
	UsesLength                   // the step uses Step.Length
	UsesName                     // the step uses Step.Name
	UsesVersion                  // the step uses Step.Version
	SendsBulk                    // the step consumes Step.Length bytes of the request's bulk payload
	GetsBulk                     // the step returns data in the reply's bulk payload
)

// CheckSteps validates the steps of a request. The parameter "in" gives the kind of request, InWrite or InRead, and
// bulk is the size of its payload in bytes. CheckSteps returns an *Error if a step is unknown or not allowed in that
// kind of request, or if the steps do not consume exactly the whole payload.
func CheckSteps(steps []Step, in Uses, bulk int) error {
	left := uint64(bulk)
	for i, step := range steps {
		uses := step.Op.Uses()
		if uses&in == 0 {
			return UnknownStep.Errorf("step %d is %v", i, step.Op)
		}
		if step.OrSet && (step.Op != StepIsXattr || in != InWrite) {
			return UnknownStep.Errorf(`step %d (%v) has "or set", which is only for "is xattr" in a write`, i, step.Op)
		}
		if uses&SendsBulk == 0 {
			continue
		}
		if step.Length > left {
			return Malformed.Errorf("step %d (%v) needs %d bytes, but only %d are left in the bulk", i, step.Op, step.Length, left)
		}
		left -= step.Length
	}
	if left > 0 {
		return Malformed.Errorf("the steps leave part of the bulk unused (%d bytes)", left)
	}
	return nil
}
