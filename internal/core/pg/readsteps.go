package pg

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// readResult is the result of a read.
type readResult struct {
	reply wire.ReadReply
	bulk  []byte
	err   error // the store could not read the object

	sections []*io.SectionReader // the last step's data, if it is sent unverified
	located  uint64              // bytes in sections, or in the shards that the client fetches itself
}

// Bytes implements core.Sized.
func (a *readResult) Bytes() int { return len(a.bulk) + resultSize*len(a.reply.Results) }

// resultSize is an upper bound on the size of an encoded wire.Result, in bytes. A reply has room for maxSteps results
// in addition to a maximum-size payload.
const resultSize = 8

// pairOverhead is an upper bound on the size of an encoded wire.Pair without its name and value, in bytes.
const pairOverhead = 16

// readSteps executes a read's steps, including comparisons, against a stored object. It runs on a reader goroutine
// outside the core, so it may only use the reader and immutable values. verifies is wire.Read.Verifies.
func readSteps(r store.Reader, k store.Key, steps []wire.Step, bulk []byte, verifies bool) *readResult {
	p, err := project(r, k)
	if err != nil {
		return &readResult{err: err}
	}
	a := &readResult{reply: wire.ReadReply{Version: p.version, Size: p.size, Modified: p.modified}}
	a.reply.Results = make([]wire.Result, 0, len(steps))
	for i, s := range steps {
		if verifies && i == len(steps)-1 && a.locate(r, k, &p, s) {
			break
		}
		var mine []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			mine, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		got, code := a.bulk, wire.Code(0)
		if s.Op.Uses()&wire.GetsBulk != 0 || s.Op == wire.StepStat {
			if code = p.mustExist(); code == 0 {
				got, code, a.err = p.get(a.bulk, r, k, s)
			}
		} else {
			code = p.compare(&s, mine)
		}
		if a.err != nil {
			return a
		}
		if len(got)+resultSize*max(0, len(steps)-maxSteps) > store.MaxWrite {
			got, code = a.bulk, wire.TooLarge
		}
		a.reply.Results = append(a.reply.Results, wire.Result{Code: code, Length: uint64(len(got) - len(a.bulk))})
		a.bulk = got
		if code != 0 {
			return a
		}
	}
	return a
}

// locate tries to answer a step with sections of the store's file, which the OSD neither copies nor verifies (8.3). It
// does so only if the client can verify them instead.
func (a *readResult) locate(r store.Reader, k store.Key, p *projected, s wire.Step) bool {
	n := p.verifiable(s)
	fits := len(a.reply.Results) < maxSteps && uint64(len(a.bulk))+n <= store.MaxWrite
	if n < minLocated || !fits {
		return false
	}
	if a.sections = store.Locate(r, k, s.Offset, n); a.sections == nil {
		return false
	}
	a.located, a.reply.Unverified = n, true
	a.reply.Results = append(a.reply.Results, wire.Result{Length: n})
	return true
}

// minLocated is the size in bytes below which copying data costs less than the system calls that avoid the copy.
const minLocated = 32 << 10

// verifiable returns the number of bytes that a step reads if a client can verify them, and 0 otherwise. That requires
// that the object has a checksum, and that the step reads to its end.
func (p *projected) verifiable(s wire.Step) uint64 {
	n := p.size - min(s.Offset, p.size)
	sum, _ := p.attr(wire.SumAttr)
	stopsEarly := s.Length > 0 && s.Length < n
	if s.Op != wire.StepRead || stopsEarly || len(sum) == 0 {
		return 0
	}
	return n
}

// mayBeDirect reports whether the last step may read enough data for the client to fetch the shards itself.
func mayBeDirect(steps []wire.Step, minDirect uint64) bool {
	last := len(steps) - 1
	return last >= 0 && last < maxSteps && (steps[last].Length == 0 || steps[last].Length >= minDirect)
}

// readExceptShards is like readSteps, but if the last step reads a large range that the client can verify, it refers
// the client to the holders of the data shards (23.14).
func readExceptShards(r store.Reader, k store.Key, steps []wire.Step, bulk []byte, holders []osdmap.OSDID,
	minDirect uint64) *readResult {
	p, err := project(r, k)
	last := len(steps) - 1
	n := p.verifiable(steps[last])
	if err != nil || n < minDirect || n > store.MaxWrite {
		return readSteps(r, k, steps, bulk, false)
	}
	a := readSteps(r, k, steps[:last], bulk, false)
	if a.err == nil && (last == 0 || a.reply.Results[len(a.reply.Results)-1].Code == 0) {
		a.reply.Results = append(a.reply.Results, wire.Result{})
		a.located, a.reply.Holders, a.reply.Unverified = n, holders, true
	}
	return a
}

// project loads the object state that steps depend on, which is everything except the data and the omap. It fails
// with a restoreMark if the object's rollback is unfinished.
func project(r store.Reader, k store.Key) (projected, error) {
	p, err := projectStored(r, k)
	if err == nil {
		err = p.checkFinished()
	}
	return p, err
}

// projectStored is like project, but accepts an unfinished rollback.
func projectStored(r store.Reader, k store.Key) (projected, error) {
	attrs, info, err := r.Attrs(k)
	if errors.Is(err, store.ErrNotFound) {
		return projected{}, nil
	}
	if err != nil {
		return projected{}, err
	}
	return projected{
		exists: true, size: info.Size, version: wire.PGVersion(info.Version), modified: info.Modified,
		attrs: attrs, rows: info.OmapRows, omapBytes: info.OmapBytes,
	}, nil
}

// get appends the result of one step to dst. The object must exist.
func (p *projected) get(dst []byte, r store.Reader, k store.Key, s wire.Step) ([]byte, wire.Code, error) {
	switch s.Op {
	case wire.StepRead:
		n := p.size - min(s.Offset, p.size)
		if s.Length > 0 {
			n = min(n, s.Length)
		}
		if n > store.MaxWrite {
			return dst, wire.TooLarge, nil
		}
		dst, _, err := r.Read(dst, k, s.Offset, n)
		return dst, 0, err
	case wire.StepGetXattr:
		if value, ok := p.attr(s.Name); ok {
			return append(dst, value...), 0, nil
		}
		return dst, wire.NotFound, nil
	case wire.StepListXattrs:
		all, size := wire.Pairs{Pairs: make([]wire.Pair, 0, len(p.attrs))}, pairOverhead
		for _, a := range p.attrs {
			all.Pairs = append(all.Pairs, wire.Pair{Name: a.Name, Value: a.Value})
			size += len(a.Name) + len(a.Value) + pairOverhead
		}
		return all.AppendCBOR(slices.Grow(dst, size)), 0, nil
	case wire.StepGetOmap:
		rows, _, err := r.Omap(k, s.Name, store.AfterRow(s.Name), 1)
		if err != nil || len(rows) == 0 {
			return dst, wire.NotFound, err
		}
		return append(dst, rows[0].Value...), 0, nil
	case wire.StepListOmap:
		from := ""
		if s.Name != "" {
			from = store.AfterRow(s.Name)
		}
		rows, more, err := r.Omap(k, from, "", int(min(s.Length, store.MaxPage)))
		all := wire.Pairs{More: more}
		for _, row := range rows {
			all.Pairs = append(all.Pairs, wire.Pair{Name: row.Key, Value: row.Value})
		}
		return wire.AppendBody(dst, &all), 0, err
	case wire.StepScanOmap:
		all, err := scanOmap(r, k, s)
		return wire.AppendBody(dst, &all), 0, err
	case wire.StepStat: // every reply has the object's size, version and time
		return dst, 0, nil
	}
	return dst, wire.UnknownStep, nil
}

// scanOmap reads successive pages of an omap until it has as many entries or bytes as the step requests.
func scanOmap(r store.Reader, k store.Key, s wire.Step) (wire.Pairs, error) {
	entries, size := min(cmp.Or(s.Length, maxRows), maxRows), min(cmp.Or(s.Offset, store.MaxPageBytes), store.MaxWrite)
	all, after, used := wire.Pairs{More: true}, s.Name, uint64(0)
	for all.More && uint64(len(all.Pairs)) < entries && used < size {
		rows, more, err := r.Omap(k, store.AfterRow(after), "", int(entries)-len(all.Pairs))
		if err != nil {
			return wire.Pairs{}, err
		}
		all.More = more
		for _, row := range rows {
			if used >= size {
				all.More = true
				break
			}
			all.Pairs = append(all.Pairs, wire.Pair{Name: row.Key, Value: row.Value})
			after, used = row.Key, used+uint64(len(row.Key)+len(row.Value)+pairOverhead)
		}
	}
	return all, nil
}
