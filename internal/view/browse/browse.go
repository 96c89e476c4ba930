// Package browse divides a pool's objects into pages for the web UI, in the same way for labs and the simulator.
package browse

import (
	"errors"
	"iter"
	"slices"
	"strings"
)

// StoredObject describes an object.
type StoredObject struct {
	Name    string `json:"name"`
	Size    uint64 `json:"size"` // in bytes
	Version string `json:"version"`
	Striped bool   `json:"striped,omitempty"` // the data is stored in chunks, which have their own PGs
	Corrupt bool   `json:"corrupt,omitempty"` // the object's metadata record is corrupt, so only its name is known
}

// Listing is one page of a pool's objects, in hash order.
type Listing struct {
	Objects []StoredObject `json:"objects"`
	Scanned int            `json:"scanned"`           // number of objects examined, including those that did not match
	More    bool           `json:"more"`              // the end of the pool was not reached
	Last    string         `json:"last,omitempty"`    // the last name examined, after which the next page starts
	Trouble string         `json:"trouble,omitempty"` // the error that ended the page early, if any
	Blocked []string       `json:"blocked,omitempty"` // the PGs in this page's range whose objects are missing from it
}

// BlockedPG is the error with which a listing reports a PG that it has skipped, because it does not serve clients.
type BlockedPG string

func (pg BlockedPG) Error() string { return "pg " + string(pg) + " is not serving clients" }

// These limits make the cost of a page independent of the size of the pool.
const (
	pageSize = 100  // objects returned
	maxScan  = 5000 // objects examined
)

// Needs returns the maximum number of objects that Page reads from its iterator for the given match string.
func Needs(match string) int {
	if match == "" {
		return pageSize + 1
	}
	return maxScan + 1
}

// Page returns the first page of objects whose names contain match, ignoring case. Any error but BlockedPG ends the page,
// but does not discard the objects found so far.
func Page(objects iter.Seq2[StoredObject, error], match string) *Listing {
	l := &Listing{Objects: []StoredObject{}}
	match = strings.ToLower(match)
	for o, err := range objects {
		if pg, ok := errors.AsType[BlockedPG](err); ok {
			if !slices.Contains(l.Blocked, string(pg)) {
				l.Blocked = append(l.Blocked, string(pg))
			}
			continue
		}
		if err != nil {
			l.Trouble = err.Error()
		}
		if l.More = err != nil || len(l.Objects) == pageSize || l.Scanned == maxScan; l.More {
			break
		}
		l.Scanned++
		l.Last = o.Name
		if strings.Contains(strings.ToLower(o.Name), match) {
			l.Objects = append(l.Objects, o)
		}
	}
	return l
}
