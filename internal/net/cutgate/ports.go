package cutgate

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/disk/durable"
)

// Env is the environment variable that holds the path of a lab daemon's file of Rules. The directory of that file is
// also the lab's Dir.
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

// PortOf returns the port of an endpoint such as tcp://127.0.0.1:7100, or 0 if it has none.
func PortOf(endpoint string) int {
	port, _ := strconv.Atoi(endpoint[strings.LastIndexByte(endpoint, ':')+1:])
	return port
}
