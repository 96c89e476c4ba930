package lab

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/internal/run/runninglab"
)

// state is the content of lab.json.
type state struct {
	FSID    string   `json:"fsid"`
	Host    string   `json:"host"`               // address that the daemons listen on
	MonArgs []string `json:"mon_args,omitempty"` // additional flags for all monitors
	OSDArgs []string `json:"osd_args,omitempty"` // additional flags for all OSDs
	Bin     Binaries `json:"binaries"`

	Messenger string `json:"messenger,omitempty"` // transport of all the lab's processes; empty for the default

	// Sizes of their socket buffers; empty for the default.
	SendBuffer    string `json:"send_buffer,omitempty"`
	ReceiveBuffer string `json:"receive_buffer,omitempty"`

	Capacity uint64 `json:"capacity"` // bytes per OSD

	// identity of the lab's directory; zero if an older release wrote the file
	Home   runninglab.FolderID `json:"home,omitzero"`
	CopyID string              `json:"copy_id,omitempty"` // the daemons' --copy-id; empty unless the lab is a copy

	Groups int  `json:"groups,omitempty"` // first Unix group id assigned to the daemons; 0 if none are assigned
	Keys   bool `json:"keys,omitempty"`   // whether the daemons have keys
	Netns  bool `json:"netns,omitempty"`  // whether each daemon has a network namespace

	OldCuts []oldCut `json:"cuts,omitempty"` // see adoptOldCuts

	// Complete is set when the cluster first becomes healthy. While it is false, Up resumes the initial setup.
	Complete bool          `json:"complete"`
	Setup    *initialSetup `json:"wanted,omitempty"` // what Up still has to apply; nil if complete

	Daemons []*Daemon `json:"daemons"` // monitors, then OSDs, sorted by id

	Page *Daemon   `json:"page,omitempty"` // the web UI process; nil if never started
	S3   *s3Server `json:"s3,omitempty"`   // the S3 gateway process; nil if never started
}

// initialSetup is what Up applies to a new cluster once its monitors have a quorum.
type initialSetup struct {
	Config []Setting `json:"config,omitempty"`
	Pool   *Pool     `json:"pool,omitempty"` // nil for no pool
}

// ErrNoLab means that there is no lab in the directory.
var ErrNoLab = errors.New("no lab")

func (l *Lab) load() (*state, error) {
	text, err := os.ReadFile(filepath.Join(l.dir, "lab.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", l.dir, ErrNoLab)
	}
	if err != nil {
		return nil, err
	}
	s, err := parseState(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(l.dir, "lab.json"), err)
	}
	if l.fsid != "" && l.fsid != s.FSID {
		return nil, fmt.Errorf("%s: %w: another lab has replaced it", l.dir, ErrNoLab)
	}
	return s, s.adoptDir(l.dir)
}

// save replaces lab.json, atomically unless the disk is full.
func (l *Lab) save(s *state) error {
	var err error
	if s.Home, err = runninglab.FolderIDOf(l.dir); err != nil {
		return err
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	name := filepath.Join(l.dir, "lab.json")
	if err := durable.WriteFile(name, append(text, '\n'), 0o644); !diskspace.IsFull(err) {
		return err
	}
	// The disk is full, so overwrite the file in place. Encoded without indentation, the state fits in the blocks that
	// the old file already has. Padding it to the old size keeps those blocks allocated for the next save.
	if text, err = json.Marshal(s); err != nil {
		return err
	}
	text = paddedToFile(text, name)
	err = diskspace.Overwrite(name, text, 0o644)
	// On a copy-on-write file system even overwriting needs free space, so release the daemons' ballast files one at a
	// time and retry.
	for _, d := range s.Daemons {
		if diskspace.IsFull(err) && diskspace.BallastOf(d.Folder).Adjust(0) == nil {
			err = diskspace.Overwrite(name, text, 0o644)
		}
	}
	return err
}

// paddedToFile pads text with newlines to the current size of the named file.
func paddedToFile(text []byte, name string) []byte {
	info, err := os.Stat(name)
	if err != nil {
		return text
	}
	return append(text, bytes.Repeat([]byte{'\n'}, max(0, int(info.Size())-len(text)))...)
}

// find returns the daemon with the given name.
func (s *state) find(name string) (*Daemon, error) {
	for _, d := range s.Daemons {
		if d.Name == name {
			return d, nil
		}
	}
	return nil, fmt.Errorf("%s: no such daemon in this lab", name)
}

// add adds a daemon, keeping the list sorted.
func (s *state) add(d *Daemon) {
	s.Daemons = append(s.Daemons, d)
	slices.SortStableFunc(s.Daemons, byName)
}

func byName(a, b *Daemon) int {
	if a.Kind != b.Kind {
		if a.Kind == Mon {
			return -1
		}
		return 1
	}
	if len(a.Name) != len(b.Name) {
		return len(a.Name) - len(b.Name)
	}
	switch {
	case a.Name < b.Name:
		return -1
	case a.Name > b.Name:
		return 1
	}
	return 0
}

// daemonsOf returns the daemons of one type.
func (s *state) daemonsOf(k Kind) []*Daemon {
	var some []*Daemon
	for _, d := range s.Daemons {
		if d.Kind == k {
			some = append(some, d)
		}
	}
	return some
}

// running returns the daemons whose process is running or paused.
func (s *state) running() []*Daemon {
	var some []*Daemon
	for _, d := range s.Daemons {
		if now := d.currentState(); now == Running || now == Paused {
			some = append(some, d)
		}
	}
	return some
}

// pollInterval is the polling interval for the lab's wait loops.
const pollInterval = 10 * time.Millisecond
