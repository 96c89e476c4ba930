package client

import (
	"context"

	"zeph/pkg/wire"
)

// State is an object's metadata. It is read in a single request, so all of it comes from one version.
type State struct {
	Info
	Xattrs map[string][]byte
	Omap   []OmapPage // one page per requested range
}

// OmapRange selects the omap entries whose keys are greater than After, in key order.
type OmapRange struct {
	After string
	Limit int // maximum number of entries; 0 means as many as fit in a page
}

// OmapPage holds omap entries in key order.
type OmapPage struct {
	Rows []Row
	More bool // more entries follow; the page may have ended at Limit or at its size limit
}

// State returns an object's attributes and ranges of its omap in a single request. A page holds at most 1000 entries,
// and ends as soon as its size reaches 1 MiB. The pages must total less than 16 MiB.
//
// To update entries that depend on other entries, read them with State and write with Apply and an IsVersion condition.
func (p Pool) State(ctx context.Context, name string, ranges ...OmapRange) (*State, error) {
	var more []steps
	for _, r := range ranges {
		more = append(more, one(wire.Step{Op: wire.StepListOmap, Name: r.After, Length: uint64(max(r.Limit, 0))}, nil))
	}
	h, a, err := p.readHead(ctx, name, more...)
	if err == nil && !h.exists() {
		err = ErrNotFound
	}
	if err != nil {
		return nil, p.wrap("read the state of", name, err)
	}
	s := &State{Info: h.info(name), Xattrs: h.attrMap()}
	for _, part := range a.parts[1:] {
		page, err := parseOmap(part)
		if err != nil {
			return nil, p.wrap("read the omap of", name, err)
		}
		s.Omap = append(s.Omap, OmapPage{page.rows, page.more})
	}
	return s, nil
}
