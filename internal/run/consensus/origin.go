package consensus

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
)

// dirID is a random id that is generated when a directory is created. If a monitor's directory is lost and
// recreated, it gets a different dirID even though its name and store are the same.
type dirID [16]byte

func newDirID() (b dirID) {
	rand.Read(b[:]) // never fails
	return b
}

// status describes a directory's membership in its log.
type status uint8

const (
	statusNone   status = iota // not a member yet; waiting to be added to a log
	statusNew                  // created for a new log; the member has not voted yet
	statusMember               // a member that may have voted
)

// origin records whether a directory's member may have voted, and which directories the log's initial members had when
// the log was created. The log store keeps it under keyOrigin, and other members query it (protocol 14.11). Directories
// from earlier releases have the zero origin.
//
//	status u8, directory id 16 bytes, founders u32, 16 bytes each
type origin struct {
	status    status
	directory dirID
	founders  []dirID // directory ids of the log's initial members; only set with statusMember
}

var (
	keyOrigin  = []byte("Origin")
	keyVouched = []byte("Vouched")     // set to 1 by MakeVouched
	keyTerm    = []byte("CurrentTerm") // raft's own key
)

func (o *origin) encode() []byte {
	b := append([]byte{byte(o.status)}, o.directory[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(o.founders)))
	for _, f := range o.founders {
		b = append(b, f[:]...)
	}
	return b
}

func (r *reader) origin() (o origin) {
	o.status, o.directory = status(r.byte()), r.dirID()
	if o.status > statusMember && r.err == nil {
		r.err = malformed("status %d", o.status)
	}
	n := r.count()
	if n > maxFounders && r.err == nil {
		r.err = malformed("%d founders", n)
	}
	for range n {
		if r.err != nil {
			break
		}
		o.founders = append(o.founders, r.dirID())
	}
	return o
}

func (r *reader) dirID() (b dirID) {
	copy(b[:], r.take(len(b)))
	return b
}

// maxFounders limits the number of founders in an origin, so that the reply that carries it fits in wire.MaxLogAnswer.
const maxFounders = 50

// founds reports whether directory b belongs to a founder, that is, one of the log's initial members.
func (o *origin) founds(b dirID) bool { return slices.Contains(o.founders, b) }

// origin returns this directory's origin. The stored origin is valid only for the log that the directory was created
// for, so it no longer applies after disaster recovery, which starts a different log.
func (n *Node) origin() (origin, error) {
	b, err := n.store.Get(keyOrigin)
	if err != nil {
		return origin{}, err
	}
	var o origin
	if len(b) > 0 {
		r := &reader{b: b}
		o = r.origin()
		if err := r.end(); err != nil {
			return origin{}, fmt.Errorf("%w: %s: %w", ErrDamaged, keyOrigin, err)
		}
	}
	term, err := n.store.GetUint64(keyTerm)
	if err != nil {
		return origin{}, err
	}
	snaps, err := n.snaps.ids()
	last := n.store.currentBounds().last
	hasHistory := len(snaps) > 0 || last > 1
	sawElection := last == 1 && term > 1
	switch {
	case o.status == statusMember:
	case hasHistory || sawElection:
		o = origin{status: statusMember}
	case last == 1:
		// A directory created by Make or by an earlier release has no directory id, so confirmNewLog does not query the
		// other members for it.
		o.status = statusNew
	default:
		o = origin{}
	}
	return o, err
}
