package client

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/wire"
)

// PutOptions holds a Put's preconditions and optional settings. With the zero value, Put replaces the object
// unconditionally.
type PutOptions struct {
	IfAbsent  bool     // only if the object does not exist; otherwise ErrExists
	IfExists  bool     // only if the object exists; otherwise ErrNotFound
	IfVersion *Version // only if the object has this version; otherwise ErrMismatch

	Xattrs   map[string][]byte // attributes to set atomically with the data
	Progress func(bytes int)   // called concurrently as data is stored; may be nil

	// If not nil, SumXattrs is called with the checksum of the data, and returns further attributes to set atomically
	// with it. Xattrs takes precedence over them.
	SumXattrs func(sum string) map[string][]byte

	omap *omapPage     // if not nil, replaces the omap
	lost *MetadataLoss // set by Put

	dropped   []string // attributes to remove; set by Rollback
	plainSize int      // data up to this size stays unstriped, even if it is larger than a chunk; set by Copy
}

// Info describes an object.
type Info struct {
	Name     string
	Size     uint64
	Version  Version
	Modified time.Time // when the object was last written, by the clock of its primary OSD
	Striped  bool      // the object is stored in chunks
	Sum      string    // hex xxhash64 of the data; empty if unknown

	Namespace string // only set by a listing of all namespaces
	OmapBytes uint64 // length of the omap's keys and values; only set by a listing with ListOptions.OmapBytes
	Lost      bool   // the snapshot has lost the object; only set by a listing, together with an error

	Discarded MetadataLoss `json:",omitzero"` // only set by a Put that has replaced a corrupt object
	// Part of the object is known to be corrupt beyond repair. Listings do not set it, and chunks need Pool.Probe.
	Corrupt bool `json:",omitzero"`
}

// Put stores the contents of r as an object. If the object exists, Put replaces its data and keeps its attributes and
// omap.
//
// Put also replaces an object that is corrupt on every replica. It returns ErrDamaged and changes nothing if an OSD
// that is down may have the object intact, if it cannot keep the intact entries of a corrupt omap, or if it cannot add
// the marker of a large Put (see below); in the last case, put empty data first. If even the record is corrupt, only an
// unconditional Put succeeds. It removes the object first, and sets Info.Discarded.
//
// Put is atomic at any size: readers see either the old data or the new data, even if this process crashes. Large
// objects are streamed, with only a few chunks in memory at a time.
//
// An unconditional Put of at most PieceSize bytes takes one round trip, unless it replaces a striped object. At any size
// it needs only write permission, but a client that may not read leaves the chunks of a replaced object to GC.
//
// Put stops when ctx is done, even if r is blocked. In that case one call to r.Read may still be in progress after Put
// has returned; close r to unblock it. A large Put that fails removes its chunks before it returns. If ctx's deadline
// has passed, Put waits at most one second for that removal, which then continues in the background.
//
// A large Put starts by adding an in-progress marker (a note) to the object, which changes the object's version. A
// concurrent large Put with IfVersion may therefore fail with ErrMismatch.
//
// A Put without conditions or attributes may be superseded by a concurrent large Put before any reader sees its data.
// In that case Put succeeds, but returns a version (possibly zero) that never satisfies IfVersion.
func (p Pool) Put(ctx context.Context, name string, r io.Reader, opt PutOptions) (Info, error) {
	if err := errors.Join(checkName(name), opt.check()); err != nil {
		return Info{}, p.wrap("put", name, err)
	}
	limit := max(p.c.chunk, opt.plainSize)
	first, err := readContent(ctx, r, limit)
	var info Info
	opt.lost = new(MetadataLoss)
	switch {
	case err != nil:
		err = fmt.Errorf("read the input: %w", err)
	case len(first.bytes) <= limit:
		info, err = p.putPlain(ctx, name, first, opt)
	case limit > p.c.chunk:
		err = ErrChanged // the source of the Copy has grown since its size was read
	default:
		info, err = p.putStriped(ctx, name, first.bytes, r, opt)
	}
	if err != nil {
		// Wrap a custom cancellation cause so that the error also matches ctx.Err(), which is what callers test for.
		if ctx.Err() != nil && errors.Is(err, context.Cause(ctx)) {
			err = &canceledError{ctx.Err(), err}
		}
		if *opt.lost != 0 {
			err = fmt.Errorf("%w; %v", err, *opt.lost)
		}
		return Info{}, p.wrap("put", name, err)
	}
	info.Name, info.Discarded = name, *opt.lost
	if info.Modified.IsZero() { // the put was superseded, or its reply came from the log of completed requests
		info.Modified = p.modifiedAt(ctx, name, info.Version)
	}
	return info, nil
}

// modifiedOf returns the modification time in a reply, or the zero time if the reply has none.
func modifiedOf(reply *wire.WriteReply) time.Time {
	if reply.Modified == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(reply.Modified))
}

// modifiedTimeout limits how long an unresponsive OSD can delay a Put that has already succeeded.
const modifiedTimeout = 5 * time.Second

// modifiedAt reads the modification time of version v of an object, which has just been written. The write has
// succeeded, so a failure here must not fail the Put: the current time is returned instead.
func (p Pool) modifiedAt(ctx context.Context, name string, v Version) time.Time {
	now := time.Now().Truncate(time.Millisecond)
	ctx, cancel := context.WithTimeout(ctx, modifiedTimeout)
	defer cancel()
	reply, _, err := p.read(ctx, name, step(wire.StepStat))
	if err != nil || reply.Version != v {
		return now
	}
	return time.UnixMilli(int64(reply.Modified))
}

// check returns an error if an attribute cannot be set.
func (o *PutOptions) check() error {
	for _, name := range sortedKeys(o.Xattrs) {
		if err := checkAttr(name); err != nil {
			return err
		}
	}
	return nil
}

// addSumXattrs adds the attributes that depend on the checksum of the data. It leaves the caller's maps unchanged.
func (o *PutOptions) addSumXattrs(sum string) error {
	if o.SumXattrs == nil {
		return nil
	}
	attrs := map[string][]byte{}
	maps.Copy(attrs, o.SumXattrs(sum))
	maps.Copy(attrs, o.Xattrs)
	o.Xattrs = attrs
	return o.check()
}

// attrs returns the steps that set the caller's attributes and omap.
func (o *PutOptions) attrs() steps {
	var list []steps
	if len(o.dropped) > 0 {
		list = append(list, dropXattrs(o.dropped))
	}
	for _, name := range sortedKeys(o.Xattrs) {
		list = append(list, setXattr(name, o.Xattrs[name]))
	}
	if o.omap != nil {
		list = append(list, step(wire.StepClearOmap))
		for _, row := range o.omap.rows {
			list = append(list, withName(wire.StepSetOmap, row.Key, row.Value))
		}
	}
	return all(list...)
}

// checkConditions returns an error if the object with record h does not meet the put's preconditions.
func (o *PutOptions) checkConditions(h *head) error {
	switch {
	case o.IfAbsent && h.exists():
		return ErrExists
	case (o.IfExists || o.IfVersion != nil) && !h.exists():
		return ErrNotFound
	case o.IfVersion != nil && *o.IfVersion != h.version:
		return fmt.Errorf("%w: its version is %v, not %v", ErrMismatch, h.version, *o.IfVersion)
	}
	return nil
}

// guard returns precondition steps that fail if the object has changed in a way that matters to this put. h is the
// record that the caller's conditions were checked against.
func (o *PutOptions) guard(h *head, r *retries) steps {
	if o.IfVersion != nil {
		return h.unchanged()
	}
	return h.sameLayout(r)
}

// explain tells a client that may not read why its unconditional put had to.
func (o *PutOptions) explain(err error) error {
	if o.isConditional() || !errors.Is(err, wire.NoAccess) || !strings.Contains(err.Error(), " may not read ") {
		return err
	}
	return fmt.Errorf("%w; a put needs read permission if the object is corrupt", err)
}

// reportProgress calls the Progress callback, if it is set.
func (o *PutOptions) reportProgress(n int) {
	if o.Progress != nil {
		o.Progress(n)
	}
}

// sumOf returns the checksum of data in hexadecimal.
func sumOf(data []byte) string { return sumText(xxhash.Sum64(data)) }

// sumText formats a checksum as it is stored: 16 hexadecimal digits.
func sumText(sum uint64) string {
	return hex.EncodeToString(binary.BigEndian.AppendUint64(make([]byte, 0, 8), sum))
}

// blindBytes is the size in bytes up to which a Put with IfAbsent writes an object without first reading its record.
// Skipping the read saves a round trip, but the data is sent in vain if the object exists.
const blindBytes = 64 << 10

// putPlain stores an unstriped object. It reads the object's record only if the writes that need no read are rejected,
// so an unconditional put takes one round trip unless it replaces a striped object.
func (p Pool) putPlain(ctx context.Context, name string, c *content, opt PutOptions) (Info, error) {
	defer c.free()
	sum := sumOf(c.bytes)
	if err := opt.addSumXattrs(sum); err != nil {
		return Info{}, err
	}
	w := &plainPut{content: c, sum: sum, opt: opt}
	done := func(reply *wire.WriteReply) (Info, error) {
		opt.reportProgress(len(c.bytes))
		return Info{Size: uint64(len(c.bytes)), Version: reply.Version, Modified: modifiedOf(reply), Sum: w.sum}, nil
	}
	write := func(s steps) (*wire.WriteReply, error) {
		reply, d, err := p.write(ctx, name, s)
		c.sent(d.Sends, err)
		return reply, err
	}
	if s := w.blind(); s.steps != nil {
		reply, err := write(s)
		switch {
		case err == nil:
			return done(reply)
		case !needsRecord(err):
			return Info{}, opt.explain(err)
		}
	}
	var before *head
	for r := (retries{c: p.c}); ; {
		h, err := opt.readHead(ctx, p, name)
		if err != nil {
			return Info{}, opt.explain(err)
		}
		if opt.overtaken(before, h) {
			// A concurrent put superseded this one and nothing was written. Return the zero version, because any real
			// version would refer to other content.
			return done(&wire.WriteReply{})
		}
		before = h
		if err := opt.checkConditions(h); err != nil {
			return Info{}, err
		}
		reply, err := write(w.overHead(h, &r))
		if err == nil {
			if h.manifest != nil {
				p.removeChunks(ctx, name, h.manifest)
			}
			return done(reply)
		}
		if err := r.retry(ctx, err); err != nil {
			return Info{}, err
		}
	}
}

// plainPut builds the requests that store an unstriped object.
type plainPut struct {
	*content
	sum string
	opt PutOptions
}

// over returns the steps that overwrite the object, provided that the preconditions in guard hold.
func (w *plainPut) over(guard steps, more ...steps) steps {
	return w.request(guard, slices.Concat([]steps{setXattr(attrKind, []byte(kindPlain)), setXattr(attrSum, []byte(w.sum)), w.opt.attrs()}, more)...)
}

// blind returns the steps to try before reading the record, if there are any.
func (w *plainPut) blind() steps {
	switch o := &w.opt; {
	case !o.isConditional():
		return w.overPlain(unlessStriped())
	case o.IfVersion != nil, o.IfAbsent && o.IfExists:
	case o.IfExists:
		return w.overPlain(isXattr(attrKind, []byte(kindPlain)))
	case len(w.bytes) <= blindBytes:
		return w.over(step(wire.StepAbsent))
	}
	return steps{}
}

// overPlain returns the steps that overwrite an object whose kind is plain once guard has passed. The guard comes last
// so that the content is at the start of the request's payload, which keeps it aligned in memory.
func (w *plainPut) overPlain(guard steps) steps {
	return w.request(steps{}, setXattr(attrSum, []byte(w.sum)), w.opt.attrs(), guard)
}

// overHead returns the steps that replace an object, given its previously read record h.
func (w *plainPut) overHead(h *head, r *retries) steps {
	switch {
	case h.manifest != nil:
		return w.over(w.opt.guard(h, r), withName(wire.StepRemoveXattr, attrManifest, nil))
	case h.stored && h.hasKind && h.kind == kindPlain && w.opt.IfVersion == nil:
		return w.overPlain(isXattr(attrKind, []byte(kindPlain)))
	}
	return w.over(w.opt.guard(h, r))
}
