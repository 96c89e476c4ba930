package mon

import (
	"github.com/fxamacker/cbor/v2"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// entry is one entry of the replicated log: all the changes in one draft, and the replies to its requests. It is
// encoded as deterministic CBOR. Entries outlive releases, so every new field must get a new, higher number.
type entry struct {
	Base    uint64           `cbor:"1,keyasint"` // state version that the entry is based on
	Time    osdmap.UnixMilli `cbor:"2,keyasint"` // the state's time; never decreases (see date.go)
	Create  *create          `cbor:"3,keyasint,omitempty"`
	Change  []byte           `cbor:"4,keyasint,omitempty"` // encoded osdmap.Change
	Config  []configEdit     `cbor:"5,keyasint,omitempty"`
	Mons    []monEdit        `cbor:"6,keyasint,omitempty"`
	Trim    osdmap.Epoch     `cbor:"7,keyasint,omitzero"` // new oldest epoch to keep; 0 for no change
	Lines   []wire.LogLine   `cbor:"8,keyasint,omitempty"`
	Answers []answer         `cbor:"9,keyasint,omitempty"`
	Auth    *authEdit        `cbor:"10,keyasint,omitempty"` // set only if all monitors support it; see beginAuth
	Records [][]byte         `cbor:"11,keyasint,omitempty"` // used instead of Lines if there is an auth database
}

// create is the part of the first entry that initializes the cluster.
type create struct {
	FSID osdmap.UUID `cbor:"1,keyasint"`
}

// configEdit sets or removes a setting.
type configEdit struct {
	Who    string `cbor:"1,keyasint"` // global, osd, mon, osd.3 …
	Name   string `cbor:"2,keyasint"`
	Value  string `cbor:"3,keyasint,omitempty"`
	Remove bool   `cbor:"4,keyasint,omitzero"`
}

// monEdit sets or removes the record of a monitor.
type monEdit struct {
	Mon    Mon  `cbor:"1,keyasint"`
	Remove bool `cbor:"2,keyasint,omitzero"`
}

// answer is the stored result of a request, used to reply if the client retries it.
type answer struct {
	Asker wire.Asker   `cbor:"1,keyasint"`
	Text  string       `cbor:"2,keyasint,omitempty"`
	Epoch osdmap.Epoch `cbor:"3,keyasint,omitzero"`
	JSON  []byte       `cbor:"4,keyasint,omitempty"`
}

// Mon is a monitor's entry in the monitor list. A monitor is identified by its name and store id (protocol 14.6).
type Mon = wire.MonInfo

var (
	encMode = must(cbor.EncOptions{Sort: cbor.SortCoreDeterministic, NilContainers: cbor.NilContainerAsEmpty}.EncMode())
	decMode = must(cbor.DecOptions{
		DupMapKey: cbor.DupMapKeyEnforcedAPF, IndefLength: cbor.IndefLengthForbidden, TagsMd: cbor.TagsForbidden,
		MaxArrayElements: 1 << 24,
	}.DecMode())
)

func must[T any](mode T, err error) T {
	if err != nil {
		panic(err)
	}
	return mode
}

func (e *entry) encode() []byte { return must(encMode.Marshal(e)) }
