package client

import (
	"context"
	"iter"

	"zeph/pkg/wire"
)

// Xattrs returns an object's attributes.
func (p Pool) Xattrs(ctx context.Context, name string) (map[string][]byte, error) {
	h, _, err := p.readHead(ctx, name)
	if err == nil && !h.exists() {
		err = ErrNotFound
	}
	if err != nil {
		return nil, p.wrap("read attributes of", name, err)
	}
	return h.attrMap(), nil
}

// GetXattr returns the value of an attribute.
func (p Pool) GetXattr(ctx context.Context, name, attr string) ([]byte, error) {
	err := checkAttr(attr)
	var a answer
	if err == nil {
		_, a, err = p.read(ctx, name, withName(wire.StepGetXattr, attr, nil))
	}
	if err != nil {
		return nil, p.wrap("read attribute '"+attr+"' of", name, err)
	}
	return a.parts[0], nil
}

// SetXattr sets an attribute, creating the object if it does not exist.
func (p Pool) SetXattr(ctx context.Context, name, attr string, value []byte) error {
	_, err := p.Apply(ctx, name, new(Write).SetXattr(attr, value))
	return err
}

// RemoveXattr removes an attribute.
func (p Pool) RemoveXattr(ctx context.Context, name, attr string) error {
	_, err := p.Apply(ctx, name, new(Write).RemoveXattr(attr))
	return err
}

// GetOmap returns the value of a key in an object's omap.
func (p Pool) GetOmap(ctx context.Context, name, key string) ([]byte, error) {
	_, a, err := p.read(ctx, name, withName(wire.StepGetOmap, key, nil))
	if err != nil {
		return nil, p.wrap("read omap key '"+key+"' of", name, err)
	}
	return a.parts[0], nil
}

// SetOmap atomically sets keys in an object's omap, creating the object if it does not exist.
func (p Pool) SetOmap(ctx context.Context, name string, rows map[string][]byte) error {
	w := new(Write)
	for _, key := range sortedKeys(rows) {
		w.SetOmap(key, rows[key])
	}
	_, err := p.Apply(ctx, name, w)
	return err
}

// RemoveOmap atomically removes keys from an object's omap.
func (p Pool) RemoveOmap(ctx context.Context, name string, keys ...string) error {
	w := new(Write)
	for _, key := range keys {
		w.RemoveOmap(key)
	}
	_, err := p.Apply(ctx, name, w)
	return err
}

// Row is a key-value pair in an omap.
type Row struct {
	Key   string
	Value []byte
}

// Omap iterates in key order over the entries of an object's omap, starting with the first key greater than after. It
// reads one page at a time, so entries that change during the iteration may or may not be included. It stops at the
// first error.
func (p Pool) Omap(ctx context.Context, name, after string) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		for {
			_, a, err := p.read(ctx, name, listOmap(after))
			var page *omapPage
			if err == nil {
				page, err = parseOmap(a.parts[0])
			}
			if err != nil {
				yield(Row{}, p.wrap("list the omap of", name, err))
				return
			}
			for _, row := range page.rows {
				if !yield(row, nil) {
					return
				}
				after = row.Key
			}
			if !page.more {
				return
			}
		}
	}
}

// omapPage is one page of an omap, in key order.
type omapPage struct {
	rows []Row
	more bool // more entries follow
}

func listOmap(after string) steps { return one(wire.Step{Op: wire.StepListOmap, Name: after}, nil) }

// parseOmap parses the result of listOmap.
func parseOmap(b []byte) (*omapPage, error) {
	var pairs wire.Pairs
	if err := wire.ParseBody(b, &pairs, false); err != nil {
		return nil, err
	}
	page := &omapPage{more: pairs.More && len(pairs.Pairs) > 0}
	for _, row := range pairs.Pairs {
		page.rows = append(page.rows, Row{row.Name, row.Value})
	}
	return page, nil
}
