package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/pkg/durable"
)

// location identifies where a folder is, by the file lock and its machine. A lock keeps a store to
// one process. But a copy of the folder, or the same disk in another machine, has another lock.
//
// Within one boot of the machine, a location can be recognized with certainty, also in a container.
// After another boot, devices may have other numbers. Then the ids of the machine are compared, as
// far as they are known.
type location struct {
	boot     string // id of the kernel's boot
	machine  string // /etc/machine-id
	hardware string // uuid of the hardware, which only root can read
	device   uint64 // device number of the lock's file system
	inode    uint64 // inode of the lock
	volume   string // id of the file system if device does not identify it: see volumeOf
}

const locationName = "place"

// currentLocation returns the location of the folder whose lock is open.
func currentLocation(lock *os.File) (location, error) {
	info, err := lock.Stat()
	if err != nil {
		return location{}, err
	}
	p := location{boot: line("/proc/sys/kernel/random/boot_id"), machine: line("/etc/machine-id"), hardware: line("/sys/class/dmi/id/product_uuid")}
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		p.device, p.inode = uint64(st.Dev), st.Ino
		p.volume = volumeOf(lock, p.device)
	}
	return p, nil
}

// line returns the content of a file with one line, or "".
func line(name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(text)), "-")
}

// is reports whether the present location and a stored one are the same.
func (p location) is(other location) bool {
	switch {
	case p.inode != other.inode:
		return false
	case p.boot != "" && p.boot == other.boot:
		return p.device == other.device || p.volume != "" && p.volume == other.volume
	}
	return !differ(p.machine, other.machine) && !differ(p.hardware, other.hardware)
}

// differ reports whether both names are known, and are different.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// text returns the content of the file place. Unknown values are dashes.
func (p location) text() string {
	known := func(s string) string {
		if s == "" {
			return "-"
		}
		return s
	}
	return fmt.Sprintf("boot %s\nmachine %s\nhardware %s\nlock %d %d\nvolume %s\n",
		known(p.boot), known(p.machine), known(p.hardware), p.device, p.inode, known(p.volume))
}

// readLocation returns the stored location of a folder. If the file is missing or invalid, it
// returns a location that equals no other one.
func readLocation(dir string) location {
	text, _ := os.ReadFile(filepath.Join(dir, locationName))
	var p location
	if _, err := fmt.Sscanf(string(text), "boot %s\nmachine %s\nhardware %s\nlock %d %d\n", &p.boot, &p.machine, &p.hardware, &p.device, &p.inode); err != nil {
		return location{}
	}
	if _, volume, found := strings.Cut(string(text), "\nvolume "); found { // files of earlier releases have no volume
		p.volume = strings.TrimSpace(volume)
	}
	for _, s := range []*string{&p.boot, &p.machine, &p.hardware, &p.volume} {
		*s = strings.TrimPrefix(*s, "-")
	}
	return p
}

// writeLocation stores the location of a folder.
func writeLocation(dir string, lock *os.File) error {
	p, err := currentLocation(lock)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, locationName), []byte(p.text()), fileMode)
}

// findLocation finds out whether the folder is where it was. If so, it stores the location again
// after each boot of the machine, so that the device number identifies later copies, too. If the
// disk is full, the old file stays.
func (s *Store) findLocation(dir string) error {
	now, err := currentLocation(s.lock)
	if err != nil {
		return err
	}
	was := readLocation(dir)
	s.moved = !now.is(was)
	if !s.moved && now != was {
		_ = writeLocation(dir, s.lock)
	}
	return nil
}

// Moved reports whether the folder has another location than the stored one: it is a copy, or its
// disk was in another machine. Another process may still use the store at the old location, with
// another lock.
func (s *Store) Moved() bool { return s.moved }

// Settle stores the present location of the folder. The caller must have made sure that no process
// uses the store at the old location.
func (s *Store) Settle() error {
	if !s.moved {
		return nil
	}
	return writeLocation(s.dir, s.lock)
}
