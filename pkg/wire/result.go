package wire

// Result is the result of a step.
type Result struct {
	Code Code `cbor:"1,keyasint,omitzero"` // error code; 0: success
	// Bytes of the reply's bulk that belong to this step, after earlier steps' bytes.
	Length uint64 `cbor:"2,keyasint,omitzero"`
}

// Pairs is the result of a listing step: name-value pairs, sorted by name.
type Pairs struct {
	Pairs []Pair `cbor:"1,keyasint,omitempty"`
	More  bool   `cbor:"2,keyasint,omitzero"` // there are more after the last one
}

// Pair is a name with its value.
type Pair struct {
	Name  string `cbor:"1,keyasint"`
	Value []byte `cbor:"2,keyasint,omitempty"`
}
