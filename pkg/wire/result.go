package wire

// Result is the outcome of one step (operation) of a request.
type Result struct {
	Code Code `cbor:"1,keyasint,omitzero"` // error code; 0: success
	// Length of this step's data in the reply's bulk payload, which concatenates the data of all steps in order.
	Length uint64 `cbor:"2,keyasint,omitzero"`
}

// Pairs is the result of a listing step: name-value pairs, sorted by name.
type Pairs struct {
	Pairs []Pair `cbor:"1,keyasint,omitempty"`
	More  bool   `cbor:"2,keyasint,omitzero"` // more pairs follow the last one returned
}

// Pair is a name with its value.
type Pair struct {
	Name  string `cbor:"1,keyasint"`
	Value []byte `cbor:"2,keyasint,omitempty"`
}
