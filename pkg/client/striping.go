package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// stripedPut is a large Put that is in progress.
type stripedPut struct {
	p           Pool
	name        string
	opt         PutOptions
	gen         string  // unique id of this put (its generation); part of each chunk's name
	note        []byte  // value of the in-progress marker (note) on the object's record
	noteVersion Version // version of the object after the note was added
	blind       bool    // the note was added without reading the record, so the commit first tries that too
	sent        uint64  // number of chunks sent so far; any of them may have been stored
	parallel    int     // number of chunks in flight, if that is more than Config.Parallel
}

func (s *stripedPut) noteName() string { return attrNote + s.gen }

// putStriped stores an object in chunks. It adds an in-progress marker (a note) to the object's record and stores the
// chunks. It then commits by writing the new manifest, unless GC has removed the note in the meantime. The caller has
// already read the first chunk plus one more byte from r, and passes them in first.
func (p Pool) putStriped(ctx context.Context, name string, first []byte, r io.Reader, opt PutOptions) (Info, error) {
	var gen [16]byte
	rand.Read(gen[:])
	s := &stripedPut{p: p, name: name, opt: opt, gen: hex.EncodeToString(gen[:])}
	s.note = time.Now().UTC().AppendFormat(nil, time.RFC3339)
	if err := s.addNote(ctx); err != nil {
		if errors.Is(err, ErrUnknown) {
			// Remove the note in case it was stored. It is harmless, but would otherwise remain until the next GC.
			err = asTimeout(fmt.Errorf("note of the put: %w", err))
			s.abandon(ctx, err)
		}
		return Info{}, opt.explain(err)
	}
	m, err := s.store(ctx, first, r)
	if err == nil {
		err = s.opt.addSumXattrs(m.Sum)
	}
	var info Info
	if err == nil {
		info, err = s.finish(ctx, m)
		err = opt.explain(err)
	}
	if err != nil && !errors.Is(err, ErrUnknown) {
		s.abandon(ctx, err)
	}
	return info, err
}

// addNote adds the put's in-progress marker (note) to the object's record, creating a placeholder record if there is
// none.
func (s *stripedPut) addNote(ctx context.Context) error {
	if !s.opt.isConditional() {
		err := s.writeNote(ctx, withName(wire.StepInitXattr, attrKind, []byte(kindVoid)))
		s.blind = err == nil
		if !needsRecord(err) {
			return err
		}
	}
	for r := (retries{c: s.p.c}); ; {
		h, err := s.opt.readHead(ctx, s.p, s.name)
		if err != nil {
			return err
		}
		if err := s.opt.checkConditions(h); err != nil {
			return err
		}
		var list []steps
		switch {
		case !h.stored:
			list = []steps{h.unchanged(), step(wire.StepCreate), setXattr(attrKind, []byte(kindVoid))}
		case s.opt.IfVersion != nil:
			list = []steps{h.unchanged()}
		default: // the remaining conditions are checked at commit time, in finish
			list = []steps{step(wire.StepExists)}
		}
		if err = s.writeNote(ctx, all(list...)); err == nil {
			return nil
		}
		if err := r.retry(ctx, err); err != nil {
			return err
		}
	}
}

// writeNote sends the write that adds the note, after the steps in first.
func (s *stripedPut) writeNote(ctx context.Context, first steps) error {
	reply, _, err := s.p.write(ctx, s.name, all(first, setXattr(s.noteName(), s.note)))
	s.noteVersion = reply.Version
	return err
}

// store uploads the chunks, a few at a time.
func (s *stripedPut) store(ctx context.Context, buf []byte, r io.Reader) (*manifest, error) {
	size := s.p.c.chunk
	m := &manifest{Generation: s.gen, PieceSize: uint64(size)}
	whole := xxhash.New()
	team := newTeam(ctx, max(s.p.c.cfg.Parallel, s.parallel))
	extra := buf[size] // first byte of the second chunk
	buf = buf[:size]
	for i := uint64(0); len(buf) > 0; i++ {
		whole.Write(buf)
		m.Size += uint64(len(buf))
		s.sent = i + 1
		data := buf
		ok := team.start(func(ctx context.Context) error {
			reusable, err := s.chunk(ctx, i, data)
			if reusable {
				buffers.Put(data)
			}
			return err
		})
		if !ok {
			break
		}
		if len(data) < size {
			break // The input has reached EOF. Do not read again, because a terminal would block.
		}
		var err error
		if buf, err = nextChunk(ctx, r, size, i == 0, extra); err != nil {
			team.wait()
			return nil, fmt.Errorf("read the input: %w", err)
		}
	}
	m.Sum = fmt.Sprintf("%016x", whole.Sum64())
	return m, team.wait()
}

// nextChunk reads the next chunk, which may be shorter than size. It returns an empty chunk at EOF.
func nextChunk(ctx context.Context, r io.Reader, size int, second bool, extra byte) ([]byte, error) {
	buf := buffers.Get(size + sumSpace)[:size]
	from := 0
	if second {
		buf[0], from = extra, 1
	}
	n, err := fill(ctx, r, buf[from:])
	if err != nil {
		return nil, err // the reader may still be writing to buf, so it must not be reused
	}
	if from+n == 0 {
		buffers.Put(buf)
		return nil, nil
	}
	return buf[:from+n], nil
}

// chunk stores one chunk and reports whether the buffer holding data can be reused. The buffer cannot be reused if the
// chunk was resent, because the first send may still be in progress.
func (s *stripedPut) chunk(ctx context.Context, i uint64, data []byte) (bool, error) {
	sum := sumOf(data)
	_, d, err := s.p.chunks().write(ctx, wire.PieceName(s.gen, i, s.name), steps{
		steps: []wire.Step{
			{Op: wire.StepWriteFull, Length: uint64(len(data))},
			{Op: wire.StepSetXattr, Name: attrSum, Length: uint64(len(sum))},
		},
		bulk: append(data, sum...), // data has room for the checksum; see sumSpace
	})
	if err != nil {
		return false, asTimeout(fmt.Errorf("chunk %d: %w", i, err))
	}
	s.opt.reportProgress(len(data))
	return d.Sends == 1, nil
}

// asTimeout converts ErrUnknown into ErrTimeout or context.Canceled, for writes made before a put commits. Those writes
// store only the in-progress marker and the chunks, which are invisible to readers until the manifest is committed. The
// Put as a whole is therefore known to have had no effect.
func asTimeout(err error) error {
	switch {
	case !errors.Is(err, ErrUnknown):
		return err
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("%w: %s", context.Canceled, err.Error())
	}
	return fmt.Errorf("%w: %s", ErrTimeout, err.Error())
}

// finish commits the put by writing a manifest that refers to the new chunks.
func (s *stripedPut) finish(ctx context.Context, m *manifest) (Info, error) {
	if s.blind {
		if info, err := s.commit(ctx, m, unlessStriped()); !isConflict(err) {
			return info, err
		}
	}
	var before *head
	for r := (retries{c: s.p.c}); ; {
		h, _, err := s.p.readHead(ctx, s.name)
		if err != nil {
			return Info{}, err
		}
		if s.opt.overtaken(before, h) {
			s.abandon(ctx, nil)
			return Info{Size: m.Size, Version: s.noteVersion, Striped: true, Sum: m.Sum}, nil
		}
		before = h
		if err := s.checkFinish(h); err != nil {
			return Info{}, err
		}
		info, err := s.commit(ctx, m, s.opt.guard(h, &r))
		if err == nil {
			if h.manifest != nil {
				s.p.removeChunks(ctx, s.name, h.manifest)
			}
			return info, nil
		}
		if err := r.retry(ctx, err); err != nil {
			return Info{}, err
		}
	}
}

// commit makes one attempt to switch the record to the new chunks. It fails if guard does, or if the note is gone.
func (s *stripedPut) commit(ctx context.Context, m *manifest, guard steps) (Info, error) {
	reply, _, err := s.p.write(ctx, s.name, all(
		guard, s.dropNote(),
		writeFull(nil), setXattr(attrKind, []byte(kindStriped)), setXattr(attrManifest, m.encode()), setXattr(attrSum, nil),
		s.opt.attrs()))
	info := Info{Size: m.Size, Version: reply.Version, Modified: modifiedOf(reply), Striped: true, Sum: m.Sum}
	switch {
	case errors.Is(err, ErrUnknown):
		info.Version, err = s.resolve(ctx, err)
	case errors.Is(err, ErrNotFound) && failed(reply.Results) == len(guard.steps):
		err = ErrSwept
	}
	if err != nil {
		return Info{}, err
	}
	return info, nil
}

// dropNote returns a step that removes the put's note, and fails with ErrNotFound if it is missing.
func (s *stripedPut) dropNote() steps { return withName(wire.StepRemoveXattr, s.noteName(), nil) }

// removeNote is like Pool.removeNote, but also works for a client that may not read or compare, or that does not
// understand the record. h and err are the result of reading the record.
func (s *stripedPut) removeNote(ctx context.Context, h *head, err error, r *retries) (found bool, _ error) {
	if errors.Is(err, ErrTimeout) {
		return false, err
	}
	if err == nil {
		if found, err = s.p.removeNote(ctx, s.name, h, s.noteName(), r); !errors.Is(err, wire.NoAccess) {
			return found, err
		}
	}
	if _, _, err = s.p.write(ctx, s.name, all(s.dropNote(), step(wire.StepRemoveVoid))); isConflict(err) {
		return false, nil
	}
	return true, err
}

// checkFinish returns an error if the put can no longer commit, because its preconditions no longer hold or its
// in-progress marker (note) has been removed.
func (s *stripedPut) checkFinish(h *head) error {
	noted := false
	for _, n := range h.notes {
		noted = noted || n.Name == s.noteName()
	}
	opt := s.opt
	if opt.IfVersion != nil {
		opt.IfVersion = &s.noteVersion // adding the note advanced the version
	}
	switch err := opt.checkConditions(h); {
	case err != nil:
		return err
	case !noted:
		return ErrSwept
	}
	return nil
}

// resolve determines whether the put committed, after the request that writes the manifest got no reply. If the put did
// not commit, resolve removes its in-progress marker (note), so that the delayed request cannot still commit it later.
func (s *stripedPut) resolve(ctx context.Context, unknown error) (Version, error) {
	ctx, cancel := s.p.c.cleanupContext(ctx)
	defer cancel()
	for r := (retries{c: s.p.c}); ; {
		h, _, err := s.p.readHead(ctx, s.name)
		if err == nil && h.hasGeneration(s.gen) {
			return h.version, nil
		}
		out, err := s.removeNote(ctx, h, err, &r)
		if out && err == nil {
			return Version{}, fmt.Errorf("%w: %s", ErrTimeout, "the last step of the put got no reply and was canceled")
		}
		if !out || r.retry(ctx, err) != nil {
			return Version{}, unknown
		}
	}
}

// abandon removes the note and chunks of a Put that has failed with err, or has been superseded if err is nil. If an
// OSD does not reply, whatever was not removed remains until the next GC. The removal gets little time only after a
// timeout or once ctx is done, because it may otherwise be queued behind many other puts. Once the deadline of ctx has
// passed, abandon waits only briefly and leaves the removal running.
func (s *stripedPut) abandon(ctx context.Context, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if !errors.Is(err, ErrTimeout) && (s.removeAll(ctx) || ctx.Err() == nil) {
			return
		}
		ctx, cancel := s.p.c.cleanupContext(ctx)
		defer cancel()
		s.removeAll(ctx)
	}()
	var overdue <-chan time.Time
	if at, ok := ctx.Deadline(); ok {
		overdue = time.After(max(time.Until(at), 0) + overtime)
	}
	select {
	case <-done:
	case <-overdue:
	}
}

// overtime is how long past its deadline a failed Put waits for cleanup to finish.
const overtime = time.Second

// removeAll removes the put's note and then its chunks. It reports whether the note is gone.
func (s *stripedPut) removeAll(ctx context.Context) bool {
	for r := (retries{c: s.p.c}); ; {
		h, _, err := s.p.readHead(ctx, s.name)
		if err == nil && h.hasGeneration(s.gen) {
			return true // the chunks are the object's content, whatever the reply to the commit said
		}
		if _, err = s.removeNote(ctx, h, err, &r); err == nil {
			s.p.removeChunks(ctx, s.name, &manifest{Generation: s.gen, Size: s.sent, PieceSize: 1})
			return true
		}
		if r.retry(ctx, err) != nil {
			return false
		}
	}
}
