package consensus

import (
	"encoding/binary"
	"errors"

	"zeph/pkg/wire"
)

// Raft takes two entries with the same index and term for the same entry. That is false for logs that were founded
// separately, so every call names its log (protocol 14.25). The id travels in the first bytes of the call's padding,
// because earlier releases reject unknown fields as soon as the cluster requires a feature.

// identified is a state that tells which log it comes from. The id is 0 while that is not known.
type identified interface {
	LogID() uint64
}

var errOtherLog = errors.New("the call comes from another log")

// noteLogID makes the state's id available to calls, which must not wait for a slow command. f.mu must be held.
func (f *fsm) noteLogID() {
	if s, ok := f.state.(identified); ok {
		f.logID.Store(s.LogID())
	}
}

// withLogID returns a copy of a call that names this member's log.
func (t *transport) withLogID(call wire.LogCall) *wire.LogCall {
	if id := t.logID(); id != 0 {
		call.Pad = binary.BigEndian.AppendUint64(nil, id)
	}
	return &call
}

// isFromOtherLog reports whether both this member and a caller know their logs, and those differ.
func (t *transport) isFromOtherLog(call *wire.LogCall) bool {
	if len(call.Pad) < 8 {
		return false
	}
	ours, theirs := t.logID(), binary.BigEndian.Uint64(call.Pad)
	return ours != 0 && theirs != 0 && ours != theirs
}
