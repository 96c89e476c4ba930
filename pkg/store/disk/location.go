package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/disk/durable"
)

// location identifies a store's directory by its lock file and its machine. The lock alone cannot stop two processes
// from running the same store, because a copy of the directory, or the same disk in another machine, can be locked
// independently.
//
// As long as the machine has not rebooted, locations can be compared reliably, even from inside a container. Device
// numbers may change across reboots, so after a reboot the machine ids are compared instead, if they are known.
type location struct {
	boot     string // kernel boot id
	machine  string // /etc/machine-id
	hardware string // hardware UUID, which only root can read
	device   uint64 // device number of the lock's file system
	inode    uint64 // inode of the lock
	volume   string // file system ID, if the device number is not stable; see volumeOf
}

const locationName = "place"

// currentLocation returns a directory's location, given its open lock file.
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

// line returns the content of a one-line file, or "" if the file cannot be read.
func line(name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(text)), "-")
}

// is reports whether p, the current location, matches the stored location.
func (p location) is(other location) bool {
	switch {
	case p.inode != other.inode:
		return false
	case p.boot != "" && p.boot == other.boot:
		sameVolume := p.volume != "" && p.volume == other.volume
		return p.device == other.device || sameVolume
	}
	return !differ(p.machine, other.machine) && !differ(p.hardware, other.hardware)
}

// differ reports whether a and b are both known (non-empty) and unequal.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// text formats the location as it is stored in the file named "place". Unknown values are written as dashes.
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

// readLocation returns the stored location of a directory. If the file is missing or invalid, it returns a location
// that matches nothing.
func readLocation(dir string) location {
	text, _ := os.ReadFile(filepath.Join(dir, locationName))
	var p location
	if _, err := fmt.Sscanf(string(text), "boot %s\nmachine %s\nhardware %s\nlock %d %d\n", &p.boot, &p.machine, &p.hardware, &p.device, &p.inode); err != nil {
		return location{}
	}
	if _, volume, found := strings.Cut(string(text), "\nvolume "); found { // earlier releases did not record the volume
		p.volume = strings.TrimSpace(volume)
	}
	for _, s := range []*string{&p.boot, &p.machine, &p.hardware, &p.volume} {
		*s = strings.TrimPrefix(*s, "-")
	}
	return p
}

// writeLocation stores the location of a directory.
func writeLocation(dir string, lock *os.File) error {
	p, err := currentLocation(lock)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, locationName), []byte(p.text()), fileMode)
}

// findLocation determines whether the directory has moved. If it has not, the stored location is refreshed after each
// reboot, so that the device number stays valid for detecting later copies of the directory. If the disk is too full
// for the update, the old location file is kept.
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

// Moved reports whether the directory is no longer at its recorded location, because it is a copy or its disk came from
// another machine. Another process may still be using the store at the old location, under a different lock.
func (s *Store) Moved() bool { return s.moved }

// VolumeID returns a number that is equal for the open stores on one file system of one machine, even in different
// containers. It returns 0 if the file system cannot be identified.
func (s *Store) VolumeID() uint64 {
	p, err := currentLocation(s.lock)
	if err == nil && p.boot == "" { // only Linux has a boot id
		p.boot, err = os.Hostname()
	}
	if err != nil {
		return 0
	}
	return xxhash.Sum64String(fmt.Sprintf("%s %d", p.boot, p.device))
}

// Settle records the directory's current location. The caller must first make sure that no process is using the store
// at the old location.
func (s *Store) Settle() error {
	if !s.moved {
		return nil
	}
	return writeLocation(s.dir, s.lock)
}
