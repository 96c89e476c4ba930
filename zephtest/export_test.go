package zephtest

import (
	"fmt"
	"path/filepath"
	"slices"

	"zeph/internal/net/buffers"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

func init() { buffers.Poison.Store(true) }

// Fast makes the cluster as fast as real daemons by turning off the debug checks. Only benchmarks may use it, because
// it changes the whole process.
func Fast() Option {
	return func(o *options) {
		o.fast = true
		buffers.Poison.Store(false)
	}
}

// Watch lets the test wrap each OSD's store.
func Watch(watch func(store.Store) store.Store) Option {
	return func(o *options) { o.watch = watch }
}

// Small sets the length of the PGs' logs. Whenever an OSD starts, its in-memory store gets the capacity in *bytes.
func Small(bytes *uint64, logEntries int) Option {
	return func(o *options) {
		o.log = logEntries
		o.watch = func(s store.Store) store.Store {
			s.(*locked).st.SetSize(*bytes)
			return s
		}
	}
}

// StartEmpty starts a stopped OSD with a new store and a new key.
func (c *Cluster) StartEmpty(id osdmap.OSDID) {
	old := c.daemon(id.String())
	old.discard()
	c.daemons = slices.DeleteFunc(c.daemons, func(d *daemon) bool { return d == old })
	delete(c.keys.osds, id)
	c.startOSD(id)
}

// Open returns the requests that daemons have received and not yet completed.
func (c *Cluster) Open() []string {
	var all []string
	for _, d := range c.daemons {
		if d.runs() {
			for _, r := range d.world.Open() {
				all = append(all, fmt.Sprintf("%s: %v %d of %v/%v", d.name, r.Type, r.ID, r.From.Entity, r.From.GID))
			}
		}
	}
	return all
}

// Recreate replaces the cluster with an empty one that has the same addresses and keys, and the given fsid.
func (c *Cluster) Recreate(fsid osdmap.UUID) {
	osds := len(c.names(wire.OSD))
	c.end()
	file := *c.file
	file.FSID = fsid
	c.file, c.dir, c.daemons, c.admin = &file, c.t.TempDir(), nil, nil
	for _, m := range c.file.Mons {
		c.add(c.newMon(m))
	}
	c.admin = c.Client()
	for range osds {
		c.AddOSD()
	}
	c.WaitHealthy()
}

// Dir returns the directory of an OSD's store.
func (c *Cluster) Dir(osd string) string { return filepath.Join(c.dir, osd) }

// Held returns the highest current memory budget usage among the OSDs, in bytes.
func (c *Cluster) Held() int {
	most := 0
	for _, d := range c.daemons {
		if d.runs() {
			most = max(most, d.world.Stats().Held)
		}
	}
	return most
}

// FailStore makes an OSD's in-memory store die. The result stops the OSD, and returns the error that it had exited with.
func (c *Cluster) FailStore(id osdmap.OSDID) (exit func() error) {
	st := c.stores[id]
	st.mu.Lock()
	defer st.mu.Unlock()
	st.st.Fail(0)
	return func() error {
		d := c.daemon(id.String())
		d.kill()
		err := d.err
		d.err = nil
		return err
	}
}
