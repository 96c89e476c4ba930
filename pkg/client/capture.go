package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/net/buffers"
	"zeph/pkg/client/internal/archive"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// dataUse says what a capture does with an object's data.
type dataUse int

const (
	skipData dataUse = iota // do not read it, and rely on its stored checksum, if any
	hashData                // read it to compute and verify its checksum
	keepData                // also keep it in memory
)

// captureOptions configures Pool.capture.
type captureOptions struct {
	size     uint64 // expected size of an unstriped object's data, so that one request can read all of it
	keepOmap bool   // keep the omap's entries, and not just their checksum
	use      func(*head) dataUse
}

// captured is all of an object as of one version.
type captured struct {
	archive.Object
	head   *head  // nil if the record is unreadable
	data   []byte // nil unless the data was kept
	memory []byte // the pooled buffer that backs data
}

func (c *captured) free() {
	buffers.Put(c.memory)
	c.Omap.Close()
	c.data, c.memory = nil, nil
}

const (
	// probeEntries is the number of omap entries that a capture asks for at first. Most objects have none, and memory
	// is reserved for the largest possible reply.
	probeEntries = 4
	scanBytes    = 2 << 20 // size of each further page
	// maxCapture is how much data and omap one request may read, which leaves room for the attributes.
	maxCapture = store.MaxWrite - 512<<10
)

// capture reads an object's data, attributes and omap from a single version. A small object takes one request. If an
// object changes between requests, capture tries to read it in a single large one, so that only an object that is both
// large and busy fails with ErrChanged. The result is never nil, and needs to be freed only if the error is nil.
func (p Pool) capture(ctx context.Context, name string, opt captureOptions) (*captured, error) {
	first, omap := min(max(opt.size, store.BlockSize), 2*PieceSize), one(wire.Step{Op: wire.StepListOmap, Length: probeEntries}, nil)
	verifies := true
	for r := (retries{c: p.c}); ; {
		c := &captured{Object: archive.Object{Namespace: p.ns, Name: name}}
		err := c.read(ctx, p.verifying(verifies), first, omap, opt)
		if err == nil {
			return c, nil
		}
		c.free()
		switch {
		case err == errUnverified:
			verifies = false
		case errors.Is(err, errReplaced):
			if err := r.pause(ctx, ErrChanged); err != nil {
				return c, err
			}
			if c.head.manifest == nil {
				first = min(c.head.size+c.head.size/8+firstBytes, maxCapture-store.MaxRowValue)
			}
			omap = scanOmap("", maxCapture-first)
		default:
			return c, err
		}
	}
}

// scanOmap returns a step that reads a page of the given size from the omap entries after a key.
func scanOmap(after string, size uint64) steps {
	return one(wire.Step{Op: wire.StepScanOmap, Name: after, Offset: size}, nil)
}

// read makes one attempt at a capture. Its first request reads the record, the omap page that the step omap selects,
// and first bytes of the data.
func (c *captured) read(ctx context.Context, p Pool, first uint64, omap steps, opt captureOptions) error {
	h, a, err := p.readHead(ctx, c.Name, omap, readRange(0, first))
	c.head, c.memory = h, a.memory
	if err != nil {
		return err
	}
	if !h.exists() {
		return ErrNotFound
	}
	p = p.verifying(false)
	c.Size, c.Sum, c.Modified, c.Layout = h.size, h.info("").Sum, uint64(h.modified.UnixMilli()), archive.Plain
	if h.manifest != nil {
		c.Layout = archive.Striped
	} else if h.sum == "" {
		c.Layout = archive.Patched
	}
	for _, attr := range h.attrs {
		if c.Xattrs == nil {
			c.Xattrs = make(map[string][]byte)
		}
		c.Xattrs[attr.Name] = append([]byte{}, attr.Value...)
	}
	if err := c.readOmap(ctx, p, a.parts[1], opt.keepOmap); err != nil {
		return err
	}
	use := opt.use(h)
	if use == skipData {
		return nil
	}
	g := &getAttempt{p: p, name: c.Name, h: h, w: io.Discard, first: first, sum: xxhash.New()}
	if h.manifest == nil && h.size <= first {
		c.data = a.last()
		g.sum.Write(c.data)
	} else {
		c.memory = nil
		if use == keepData {
			c.memory = buffers.Get(int(h.size))
			c.data, g.w = c.memory, bytes.NewBuffer(c.memory[:0])
		}
		if err := g.deliverAll(ctx, a); err != nil {
			return err
		}
	}
	if err = checkSum(g.sum, c.Sum); err != nil && a.unverified {
		return errUnverified
	}
	c.Sum = sumText(g.sum.Sum64())
	return err
}

// deliverAll writes all of the object's data to g.w. first is the reply that came with the object's record.
func (g *getAttempt) deliverAll(ctx context.Context, first answer) error {
	size := uint64(g.p.c.chunk)
	if m := g.h.manifest; m != nil {
		return inOrder(ctx, m.chunks(), chunksInFlight, g.chunk, g.deliver)
	}
	if err := g.deliver(first); err != nil {
		return err
	}
	return inOrder(ctx, (g.h.size-g.first+size-1)/size, g.p.c.cfg.Parallel, g.part, g.deliver)
}

// readOmap reads the omap, given its first page.
func (c *captured) readOmap(ctx context.Context, p Pool, encoded []byte, keep bool) error {
	for a := (answer{}); ; {
		page, err := parseOmap(encoded)
		if err != nil || len(page.rows) == 0 {
			return err
		}
		if c.Omap == nil {
			c.Omap = archive.NewOmap(keep)
		}
		for _, row := range page.rows {
			if err := c.Omap.Add(row.Key, row.Value); err != nil {
				return err
			}
		}
		after := page.rows[len(page.rows)-1].Key
		a.free()
		if !page.more {
			return nil
		}
		_, a, err = p.read(ctx, c.Name, all(isVersion(c.head.version), scanOmap(after, scanBytes)))
		if isConflict(err) {
			return errReplaced
		} else if err != nil {
			return err
		}
		encoded = a.last()
	}
}

// differences names the parts in which two objects differ, of "data", "attributes" and "omap".
func differences(a, b *archive.Object) (parts []string) {
	if a.Size != b.Size || a.Sum != b.Sum {
		parts = append(parts, "data")
	}
	if !maps.EqualFunc(a.Xattrs, b.Xattrs, bytes.Equal) {
		parts = append(parts, "attributes")
	}
	if a.Omap.Sum() != b.Omap.Sum() {
		parts = append(parts, "omap")
	}
	return parts
}
