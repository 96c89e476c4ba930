package pg

import (
	"encoding/json"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// findings is the result of a scrub. A failing disk can make every object inconsistent, so it counts them all but
// describes only as many as one reply can list.
type findings struct {
	inconsistent uint64                    // objects that were inconsistent, including those that were repaired
	left         uint64                    // objects that are still inconsistent
	listed       []Inconsistency           // the first of those
	listedBytes  int                       // size of the listed findings in a reply
	unlistedDeep uint64                    // how many of the others a deep scrub found
	lost         map[store.Key]lostFinding // objects that cannot be repaired
}

// maxListedBytes leaves room in a control message for the rest of the reply.
const maxListedBytes = wire.MaxControlFrame - 16<<10

// add records a finding whose repair, if any, is over.
func (f *findings) add(in *Inconsistency) {
	f.inconsistent++
	if in.Repaired {
		return
	}
	f.left++
	if in.lost {
		f.addLost(in.key, lostFinding{in.version, in.deep, in.onlyData})
	}
	if text, err := json.Marshal(in.one()); err == nil && f.listedBytes+len(text) < maxListedBytes {
		f.listed, f.listedBytes = append(f.listed, *in), f.listedBytes+len(text)+1
	} else if in.deep {
		f.unlistedDeep++
	}
}

func (f *findings) addLost(k store.Key, lost lostFinding) {
	if f.lost == nil {
		f.lost = map[store.Key]lostFinding{}
	}
	lost.deep = lost.deep || f.lost[k].deep
	f.lost[k] = lost
}

// keepDeep carries over what earlier deep scrubs have found after a light scrub, which cannot detect those problems
// itself. The unlisted objects of the two scrubs cannot be told apart, so they are assumed to be the same ones.
func (f *findings) keepDeep(last *findings) {
	again := map[store.Key]bool{}
	for i := range f.listed {
		again[f.listed[i].key] = true
	}
	unlisted := f.left - uint64(len(f.listed))
	for i := range last.listed {
		if in := &last.listed[i]; in.deep && !again[in.key] {
			f.add(in)
		}
	}
	f.left += last.unlistedDeep - min(unlisted, last.unlistedDeep)
	f.unlistedDeep += last.unlistedDeep
	for k, lost := range last.lost {
		if lost.deep && !again[k] {
			f.addLost(k, lost)
		}
	}
}
