package realtime

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Cluster is the contents of a cluster file (zeph.yaml): what a client or daemon needs to find the monitors. Everything
// else is obtained from the monitors.
//
//	fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11
//	mons:
//	  a: {control: tcp://127.0.0.1:41001, bulk: tcp://127.0.0.1:41002, hints: tcp://127.0.0.1:41003, store: 0a…}
type Cluster struct {
	FSID osdmap.UUID
	Mons []ClusterMon // sorted by name

	Version uint64 // version of the monmap that Mons comes from; 0 if the file was written by hand

	Keys Keyrings // where to find client keys; only Keys.Inline is part of the file

	// Proxy is the socks5://HOST:PORT through which clients dial every daemon. If it is empty, they dial directly.
	Proxy string
}

// ClusterMon is one monitor's entry in a cluster file.
type ClusterMon struct {
	Name                 string // monitor name, such as "a"
	Control, Bulk, Hints string // endpoints
	// Store is the id that mkfs generated for the monitor's store. Together with Name, it identifies the monitor. It is
	// zero if the file does not list it.
	Store osdmap.UUID
}

// ReadCluster reads and parses the cluster file at path.
func ReadCluster(path string) (*Cluster, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c, err := ParseCluster(text)
	if err == nil {
		err = c.checkEndpoints()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	inline := c.Keys.Inline
	c.Keys = KeyringsFor(path, c.FSID)
	c.Keys.Inline = inline
	return c, nil
}

// Reread returns the current contents of the file that c was read from. It returns c if there is no such file, or if
// the file is now invalid or describes another cluster.
func (c *Cluster) Reread() *Cluster {
	path := c.Keys.cluster
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return c
	}
	now, err := ReadCluster(path)
	if err != nil || now.FSID != c.FSID {
		return c
	}
	return now
}

func (c *Cluster) sort() {
	slices.SortFunc(c.Mons, func(a, b ClusterMon) int { return cmp.Compare(a.Name, b.Name) })
}

// Encode returns the text of the cluster file. It contains a secret if Keys.Inline is set.
func (c *Cluster) Encode() []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "fsid: %v\n", c.FSID)
	if c.Version > 0 {
		fmt.Fprintf(&b, "version: %d\n", c.Version)
	}
	if c.Proxy != "" {
		fmt.Fprintf(&b, "proxy: %s\n", c.Proxy)
	}
	b.WriteString("mons:\n")
	for _, m := range c.Mons {
		var fields []string
		for _, f := range [][2]string{{"control", m.Control}, {"bulk", m.Bulk}, {"hints", m.Hints}} {
			if f[1] != "" {
				fields = append(fields, fmt.Sprintf("%s: %q", f[0], f[1]))
			}
		}
		if !m.Store.IsZero() {
			fields = append(fields, fmt.Sprintf("store: %v", m.Store))
		}
		fmt.Fprintf(&b, "  %s: {%s}\n", QuoteName(m.Name), strings.Join(fields, ", "))
	}
	if c.Keys.Inline != nil {
		b.WriteString("keyring: |\n")
		for line := range bytes.Lines((&auth.Keyring{Entries: []auth.Entry{*c.Keys.Inline}}).Encode()) {
			fmt.Fprintf(&b, "  %s", bytes.TrimLeft(line, "\t"))
		}
	}
	return b.Bytes()
}

// ClusterOf returns the cluster file that matches a monmap.
func ClusterOf(fsid osdmap.UUID, m *wire.Monmap) *Cluster {
	c := &Cluster{FSID: fsid, Version: m.Version}
	for _, mon := range m.Mons {
		c.Mons = append(c.Mons, ClusterMon{Name: mon.Name, Control: mon.Control, Bulk: mon.Bulk, Hints: mon.Hints, Store: mon.Store})
	}
	c.sort()
	return c
}

// Mon returns the monitor with the given name, and whether there is one.
func (c *Cluster) Mon(name string) (*ClusterMon, bool) {
	for i := range c.Mons {
		if c.Mons[i].Name == name {
			return &c.Mons[i], true
		}
	}
	return nil, false
}

// Dest returns the destination for messages to the monitor. It matches any incarnation of the monitor.
func (m *ClusterMon) Dest() core.Dest {
	e, err := wire.ParseEntity("mon." + m.Name)
	if err != nil {
		panic(err) // ParseCluster has checked the name
	}
	d := core.Dest{Peer: core.Peer{Entity: e}}
	for _, a := range []osdmap.Addr{{Name: "bulk", Addr: m.Bulk}, {Name: "control", Addr: m.Control}, {Name: "hints", Addr: m.Hints}} {
		if a.Addr != "" {
			d.Addrs = append(d.Addrs, a)
		}
	}
	return d
}

// Dests returns the destinations of all monitors.
func (c *Cluster) Dests() []core.Dest {
	var all []core.Dest
	for i := range c.Mons {
		all = append(all, c.Mons[i].Dest())
	}
	return all
}
