// Package cutgate partitions the daemons of a lab without a packet filter, and therefore without root.
//
// The lab writes a file of Rules for each daemon and names it in the daemon's environment. The daemon wraps its
// transport in a gate that holds back the traffic that the rules block. As with lost TCP packets, neither side gets an
// error, and a connection that outlasts the partition loses no bytes.
//
// Only the side that dials a connection knows who its peer is, so that side blocks traffic in both directions. The gate
// has no background goroutine; it reloads the rules file as needed during dials, reads and writes.
package cutgate

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"zeph/pkg/durable"
)

// Env is the environment variable that holds the path of a daemon's rules file.
const Env = "ZEPH_LAB_CUTS"

// Everyone is a wildcard port for Rules. It matches all connections, including inbound ones.
const Everyone = -1

// Rules lists the peers that a daemon is partitioned from, by the ports that they listen on.
type Rules struct {
	Out []int `json:"out,omitempty"` // nothing is sent to these peers
	In  []int `json:"in,omitempty"`  // nothing is received from these peers
}

func (r *Rules) blocksOut(port int) bool { return matches(r.Out, port) }
func (r *Rules) blocksIn(port int) bool  { return matches(r.In, port) }
func (r *Rules) blocksAny(port int) bool { return r.blocksOut(port) || r.blocksIn(port) }

func matches(ports []int, port int) bool {
	return slices.Contains(ports, port) || slices.Contains(ports, Everyone)
}

// Write replaces the rules in a file. If r is empty, Write removes the file instead, so a partition can be healed even
// on a full disk.
func Write(file string, r Rules) error {
	if len(r.Out)+len(r.In) == 0 {
		if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(r)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(file, text, 0o644)
}

// IsObeyed reports whether the process with the given pid enforces the rules in file. Daemons from older releases
// ignore the file.
func IsObeyed(file string, pid int) bool {
	text, _ := os.ReadFile(file + pidSuffix) // a missing file matches no pid
	return string(text) == strconv.Itoa(pid)
}

const pidSuffix = ".pid"

// announce records that this process enforces the rules in file. It ignores errors, because a daemon must start even on
// a full disk; in that case IsObeyed returns false.
func announce(file string) {
	_ = os.Mkdir(filepath.Dir(file), 0o755)
	_ = os.WriteFile(file+pidSuffix, []byte(strconv.Itoa(os.Getpid())), 0o644)
}

// maxAge is how long the rules are cached, and therefore the longest delay before a change to the file takes effect.
const maxAge = 50 * time.Millisecond

// ruleFile caches the rules in a file.
type ruleFile struct {
	name   string
	cached atomic.Pointer[snapshot]
}

type snapshot struct {
	Rules
	read time.Time
}

// rules returns the current rules. A missing or unreadable file blocks nothing.
func (f *ruleFile) rules() *Rules {
	s := f.cached.Load()
	if s == nil || time.Since(s.read) >= maxAge {
		s = &snapshot{read: time.Now()}
		if text, err := os.ReadFile(f.name); err == nil {
			_ = json.Unmarshal(text, &s.Rules) // Write replaces the file atomically, so it is never partial
		}
		f.cached.Store(s)
	}
	return &s.Rules
}
