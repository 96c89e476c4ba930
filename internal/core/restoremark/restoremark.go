// Package restoremark defines the marker that a pool has as its application until "zeph backup restore" has filled it.
// The restore writes it, the monitors warn about it, and gateways wait for it to go.
//
//	restoring:ID[,from=POOL_ID][,s3]
//	restored-in-part:ID[,from=POOL_ID]
//
// Creating a pool sets the marker atomically, so a repeated restore can prove that the pool is its own. A marker that
// release 0.5 stored has no suffixes.
package restoremark

import (
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
)

const (
	running = "restoring:"
	failed  = "restored-in-part:"

	fromSuffix = ",from="
	s3Suffix   = ",s3"
)

// Mark is the marker of a pool.
type Mark struct {
	Generation string        // the generation's id
	Source     osdmap.PoolID // the pool's id in the generation if it is restored under another name; otherwise 0
	Failed     bool          // the restore reached its end without some objects; the operator may use the pool anyway
	Waits      bool          // the pool holds buckets or their data, and gateways must not use it yet
}

// Parse returns the marker in a pool's application. A suffix that it does not know stays in Generation, so such a
// marker belongs to no restore of this release.
func Parse(application string) (Mark, bool) {
	var m Mark
	rest, ok := strings.CutPrefix(application, running)
	if ok {
		rest, m.Waits = strings.CutSuffix(rest, s3Suffix)
	} else if rest, m.Failed = strings.CutPrefix(application, failed); !m.Failed {
		return Mark{}, false
	}
	m.Generation = rest
	id, source, _ := strings.Cut(rest, fromSuffix)
	if n, err := strconv.ParseUint(source, 10, 31); err == nil && source[0] != '0' {
		m.Generation, m.Source = id, osdmap.PoolID(n)
	}
	return m, true
}

// String returns the application that holds the marker.
func (m Mark) String() string {
	text := m.Generation
	if m.Source != 0 {
		text += fmt.Sprintf("%s%d", fromSuffix, m.Source)
	}
	switch {
	case m.Failed:
		return failed + text
	case m.Waits:
		return running + text + s3Suffix
	}
	return running + text
}
