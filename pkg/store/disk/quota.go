package disk

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"zeph/internal/disk/blockio"
)

// A user's disk quota is not reflected in the file system's free space, so the store detects an exhausted quota by
// trying to allocate a probe file.
const (
	probeName  = "probe"
	probeBytes = 32 << 20 // more than one growth step of the block file
	probeEvery = time.Second
)

// isOverQuota reports whether a disk quota keeps the store from growing. It probes when the store opens, and afterwards
// only while the store is over quota. That is sufficient because a strict store (see Config.Strict) must be reopened
// after a write hits the quota, and reopening probes again.
func (c *capacity) isOverQuota(free uint64) bool {
	probeDue := c.probedAt.IsZero() || (c.overQuota && time.Since(c.probedAt) >= probeEvery)
	if c.cfg.Strict && probeDue {
		c.probedAt = time.Now()
		c.overQuota = errors.Is(probe(filepath.Join(c.dir, probeName), min(probeBytes, int64(free/2))), syscall.EDQUOT)
	}
	return c.overQuota
}

func probe(name string, n int64) error {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := os.Remove(name); err != nil {
		return err
	}
	return blockio.Preallocate(f, 0, n)
}
