package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"zeph/pkg/wire"
)

// serve handles a call from another member. It blocks until raft has processed the request, which often involves a disk
// write.
func (t *transport) serve(ctx context.Context, from wire.Entity, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, t.times.install)
	defer cancel()
	a, err := t.handle(ctx, from, call, bulk)
	switch {
	case t.hung():
		err = wire.Busy.Errorf("%v", errHung)
	case err == nil:
		a.head = t.header()
		return new(wire.LogReply), a.encode(), nil
	case errors.Is(err, errMalformed):
		err = wire.Malformed.Errorf("%v", err)
	case errors.Is(err, ErrExcluded):
		err = wire.Excluded.Errorf("mon.%s was recovered without it", nameOf(string(t.id)))
	case errors.Is(err, errOtherLog):
		err = wire.WrongCluster.Errorf("mon.%s and %v have logs that were founded separately; see MON_STRAY in "+
			"docs/reference/health.md", nameOf(string(t.id)), from)
	case errors.Is(err, errClosed):
		err = wire.Closing.Errorf("%v", err)
	default:
		err = wire.Busy.Errorf("%v", err)
	}
	return nil, nil, err
}

// handle checks a request and passes it to raft.
func (t *transport) handle(ctx context.Context, from wire.Entity, call *wire.LogCall, bulk []byte) (answer, error) {
	if t.hung() {
		return answer{}, errHung
	}
	b := bulk
	if call.Kind == kindSnapshot {
		b = call.Body
	}
	request, err := decodeRequest(call.Kind, b)
	if err != nil {
		return answer{}, err
	}
	head := request.(raft.WithRPCHeader).GetRPCHeader()
	if entityOf(string(head.ID)) != from {
		return answer{}, malformed("%v uses the id of %s", from, head.ID)
	}
	_, asksID := request.(*identifyRequest)
	switch {
	case !asksID && t.excludes(string(head.ID)):
		return answer{}, ErrExcluded
	case t.isFromOtherLog(call):
		return answer{}, errOtherLog
	case asksID:
		return answer{success: true}, nil // serve fills in this member's id, which is all that the caller needs
	}
	var data io.Reader
	if s, ok := request.(*raft.InstallSnapshotRequest); ok {
		if s.LastLogIndex <= t.applied() {
			// This member has already applied the snapshot's entries. Acknowledge the stale snapshot without passing it
			// to raft, which would roll the state back to it.
			return answer{term: s.Term, success: true}, nil
		}
		file, err := t.addPart(string(head.ID), s.Size, call, bulk)
		if file == nil || err != nil {
			return answer{}, err
		}
		defer removeFile(file)
		data = file
	}
	t.record.receiving(nameOf(string(head.ID)), request)
	a, err := t.submit(ctx, request, data)
	if err == nil {
		t.record.served(request, a)
	}
	return a, err
}

// submit passes a request to raft and waits for its response.
func (t *transport) submit(ctx context.Context, request any, data io.Reader) (answer, error) {
	answered := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: request, Reader: data, RespChan: answered}
	check := time.NewTicker(t.times.beat / 4)
	defer check.Stop()
	for queue := t.rpc; ; {
		select {
		case queue <- rpc:
			queue = nil
		case r := <-answered:
			if r.Error != nil {
				return answer{}, r.Error
			}
			return answerOf(r.Response)
		case <-check.C:
			if !t.isHeldUp(request) {
				continue
			}
			if r, ok := request.(*raft.AppendEntriesRequest); ok && isHeartbeat(r) {
				return answer{term: r.Term, success: true}, nil
			}
			return answer{}, errWriting
		case <-ctx.Done():
			return answer{}, ctx.Err()
		case <-t.done.Done():
			return answer{}, errClosed
		}
	}
}

// isHeldUp reports whether a request should stop waiting for raft's main loop, which is blocked during a write.
//
// A heartbeat is then acknowledged without raft, or the leader would lose its lease at every slow write. That is safe,
// because the lease only makes a leader step down: neither commits nor reads rely on it. A pre-vote is rejected,
// because the write may be for an election that another candidate would only split.
func (t *transport) isHeldUp(request any) bool {
	switch r := request.(type) {
	case *raft.AppendEntriesRequest:
		return len(r.Entries) == 0 && t.writeAge() > 0
	case *raft.RequestPreVoteRequest:
		return t.writeAge() > t.times.slowWrite
	}
	return false
}

// incomingSnapshot is a snapshot that another member is sending. It is spooled to a file first, because otherwise
// raft's loop would block while reading from a slow or dead sender.
type incomingSnapshot struct {
	from string
	id   uint64
	mu   sync.Mutex
	file *os.File
	size uint64
}

// addPart appends a part to the incoming snapshot. It returns the complete file after the last part, and nil for
// earlier parts.
func (t *transport) addPart(from string, size int64, call *wire.LogCall, part []byte) (*os.File, error) {
	in, err := t.incomingFor(from, call)
	if err != nil {
		return nil, err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.file == nil || in.size != call.Part {
		return nil, malformed("part at %d of snapshot %d, expected %d", call.Part, call.ID, in.size)
	}
	if in.size+uint64(len(part)) > uint64(size) || call.Last != (in.size+uint64(len(part)) == uint64(size)) {
		return nil, malformed("part of %d bytes at %d of snapshot %d of %d bytes", len(part), call.Part, call.ID, size)
	}
	if _, err := in.file.Write(part); err != nil {
		return nil, fmt.Errorf("snapshot from %s: %w", from, err)
	}
	in.size += uint64(len(part))
	if !call.Last {
		return nil, nil
	}
	file := in.file
	in.file = nil
	t.mu.Lock()
	if t.incoming == in {
		t.incoming = nil
	}
	t.mu.Unlock()
	_, err = file.Seek(0, io.SeekStart)
	if err != nil {
		removeFile(file)
		return nil, err
	}
	return file, nil
}

// incomingFor returns the snapshot that a part belongs to. Only one snapshot can be in transit at a time, so a new
// snapshot replaces the previous one.
func (t *transport) incomingFor(from string, call *wire.LogCall) (*incomingSnapshot, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.done.Err() != nil {
		return nil, errClosed
	}
	if call.Part > 0 {
		if in := t.incoming; in != nil && in.from == from && in.id == call.ID {
			return in, nil
		}
		return nil, malformed("unexpected part of snapshot %d", call.ID)
	}
	file, err := os.CreateTemp(t.dir, snapshotPrefix+"*"+unfinished)
	if err != nil {
		return nil, fmt.Errorf("snapshot from %s: %w", from, err)
	}
	if old := t.incoming; old != nil {
		t.discarding.Go(old.discard) // in the background, as its file may be on a slow disk
	}
	t.incoming = &incomingSnapshot{from: from, id: call.ID, file: file}
	return t.incoming, nil
}

func (in *incomingSnapshot) discard() {
	if in == nil {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.file != nil {
		removeFile(in.file)
		in.file = nil
	}
}

func removeFile(file *os.File) {
	_ = file.Close()
	_ = os.Remove(file.Name())
}
