package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strconv"
	"time"

	"zeph/pkg/client/internal/archive"
	"zeph/pkg/wire"
)

// attrImport marks an object that an import has written only in part. Its value is the modification time, in
// milliseconds, that each of the import's writes sets. Any other client's write changes that time, so the marker never
// entitles a later import to replace someone else's data.
const attrImport = "zeph.import"

func (h *head) isHalfImported() bool {
	return h.importing != "" && h.importing == strconv.FormatInt(h.modified.UnixMilli(), 10)
}

// removeHalfImported removes the incomplete object whose record is h.
func (p Pool) removeHalfImported(ctx context.Context, name string, h *head) error {
	_, _, err := p.write(ctx, name, all(h.unchanged(), step(wire.StepRemove)))
	if err == nil && h.manifest != nil {
		p.removeChunks(ctx, name, h.manifest)
	}
	return err
}

// maxBatch is the payload in bytes beyond which an objectWriter starts another request.
const maxBatch = 8 << 20

// objectWriter writes one object of an archive in as few requests as possible. The first request replaces the old
// object, and each later one requires that nobody else has written in between.
type objectWriter struct {
	p Pool
	o *archive.Object

	guard   steps    // starts the next request
	whole   *content // if not nil, the next request writes this as the object's data
	list    []steps  // the rest of the next request
	size    int      // the length of its payload
	started bool     // the first request has succeeded
	err     error    // once it is set, nothing more is sent
}

// writePlain writes an unstriped object over the record h.
func (w *objectWriter) writePlain(ctx context.Context, h *head, data *content) error {
	w.replace(h)
	w.add(ctx, setXattr(attrKind, []byte(kindPlain)))
	if w.o.Layout == archive.Plain && w.o.Size <= maxBatch {
		w.whole, w.size = data, w.size+len(data.bytes)
	} else {
		for _, e := range archive.Extents(data.bytes) {
			for at := e.Start; at < e.End; at += PieceSize {
				w.add(ctx, one(wire.Step{Op: wire.StepWrite, Offset: uint64(at)}, data.bytes[at:min(at+PieceSize, e.End)]))
			}
		}
		w.add(ctx, one(wire.Step{Op: wire.StepTruncate, Offset: w.o.Size}, nil))
	}
	if w.o.Layout == archive.Plain {
		w.add(ctx, setXattr(attrSum, []byte(w.o.Sum)))
	}
	return w.finish(ctx, h)
}

// writeStriped writes a striped object over the record h, in the same phases as a Put.
func (w *objectWriter) writeStriped(ctx context.Context, h *head, r io.Reader) error {
	var gen [16]byte
	rand.Read(gen[:])
	s := &stripedPut{p: w.p, name: w.o.Name, gen: hex.EncodeToString(gen[:]), parallel: chunksInFlight}
	s.note = time.Now().UTC().AppendFormat(nil, time.RFC3339)
	announce := h.unchanged()
	if !h.stored {
		announce = all(announce, setXattr(attrKind, []byte(kindVoid)))
	}
	first, err := readContent(ctx, r, w.p.c.chunk)
	if err != nil {
		return err
	}
	err = s.writeNote(ctx, announce)
	var m *manifest
	if err == nil {
		m, err = s.store(ctx, first.bytes, r)
	}
	if err != nil {
		err = asTimeout(err)
		s.abandon(ctx, err)
		return err
	}
	w.replace(&head{stored: true, version: s.noteVersion})
	w.add(ctx, setXattr(attrKind, []byte(kindStriped)))
	w.add(ctx, setXattr(attrManifest, m.encode()))
	if err = w.finish(ctx, h); err != nil && !w.started && !errors.Is(err, ErrUnknown) {
		s.abandon(ctx, err)
	}
	return err
}

// replace makes the first request replace the record h, and fail if the record has changed.
func (w *objectWriter) replace(h *head) {
	w.guard = h.unchanged()
	if h.stored {
		w.guard = all(w.guard, step(wire.StepRemove), step(wire.StepCreate))
	}
}

// finish writes the omap and the attributes, and then removes whatever is left over: the chunks of the old record, and
// after a failure the incomplete object.
func (w *objectWriter) finish(ctx context.Context, old *head) error {
	err := w.o.Omap.Each(func(key string, value []byte) error {
		w.add(ctx, withName(wire.StepSetOmap, key, value))
		return w.err
	})
	w.err = cmp.Or(w.err, err)
	// The attributes may use up their limit, so the last ones must arrive in the request that removes the marker.
	const lastAttrs = 100
	names := sortedKeys(w.o.Xattrs)
	for i, name := range names {
		if left := len(names) - i; left > lastAttrs {
			w.add(ctx, setXattr(name, w.o.Xattrs[name]))
		} else {
			if len(w.list)+left > maxSets {
				w.send(ctx, false)
			}
			w.list = append(w.list, setXattr(name, w.o.Xattrs[name]))
		}
	}
	w.send(ctx, true)
	if w.started && old.manifest != nil {
		w.p.removeChunks(ctx, w.o.Name, old.manifest)
	}
	if w.err != nil && (w.started || errors.Is(w.err, ErrUnknown)) {
		ctx, cancel := w.p.c.cleanupContext(ctx)
		defer cancel()
		if h, _, err := w.p.readHead(ctx, w.o.Name); err == nil && h.isHalfImported() {
			w.p.removeHalfImported(ctx, w.o.Name, h) // if this fails, the marker remains
		}
	}
	return w.err
}

// add appends a step to the next request, after sending that request if it is full.
func (w *objectWriter) add(ctx context.Context, s steps) {
	overflows := w.size >= maxBatch && len(s.bulk) > sumSpace
	if len(w.list) >= maxSets || overflows {
		w.send(ctx, false)
	}
	w.list, w.size = append(w.list, s), w.size+len(s.bulk)
}

// send sends the steps that have been added.
func (w *objectWriter) send(ctx context.Context, last bool) {
	list := w.list
	w.list, w.size = nil, 0
	if w.err != nil {
		return
	}
	if !w.started && !last {
		list = append(list, setXattr(attrImport, strconv.AppendUint(nil, w.o.Modified, 10)))
	} else if w.started && last {
		list = slices.Insert(list, 0, withName(wire.StepRemoveXattr, attrImport, nil))
	}
	list = append(list, one(wire.Step{Op: wire.StepSetModified, Offset: w.o.Modified}, nil))
	reply, err := w.request(ctx, list)
	w.err = err
	if err == nil {
		w.guard, w.whole, w.started = isVersion(reply.Version), nil, true
	}
}

func (w *objectWriter) request(ctx context.Context, list []steps) (*wire.WriteReply, error) {
	if w.whole == nil {
		reply, _, err := w.p.write(ctx, w.o.Name, all(append([]steps{w.guard}, list...)...))
		return reply, err
	}
	reply, d, err := w.p.write(ctx, w.o.Name, w.whole.request(w.guard, list...))
	w.whole.sent(d.Sends, err)
	return reply, err
}
