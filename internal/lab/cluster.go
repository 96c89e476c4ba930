package lab

import (
	"zeph/internal/disk/durable"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
	"zeph/pkg/osdmap"
)

// ClusterFile returns the path of the cluster file, which clients and daemons use to find the monitors.
func (l *Lab) ClusterFile() string { return runninglab.ClusterFile(l.dir) }

// cluster returns the content of the cluster file for a new lab.
func (s *state) cluster() (*realtime.Cluster, error) {
	c := &realtime.Cluster{}
	var err error
	if c.FSID, err = osdmap.ParseUUID(s.FSID); err != nil {
		return nil, err
	}
	for _, d := range s.daemonsOf(Mon) {
		m := realtime.ClusterMon{Name: d.ID()}
		if m.Store, err = osdmap.ParseUUID(d.Store); err != nil {
			return nil, err
		}
		c.Mons = append(c.Mons, m)
	}
	return c, nil
}

// writeClusterFile writes the monitors' current addresses to the cluster file. If the existing file is readable, its
// other contents are preserved, because monitors may have been added, removed or replaced since the lab was created.
func (l *Lab) writeClusterFile(s *state) error {
	c, err := realtime.ReadCluster(l.ClusterFile())
	was := ""
	if err == nil && c.FSID.String() == s.FSID {
		was = string(c.Encode())
	} else if c, err = s.cluster(); err != nil {
		return err
	}
	for _, d := range s.daemonsOf(Mon) {
		m, ok := c.Mon(d.ID())
		if !ok {
			continue
		}
		for _, a := range d.Addresses {
			to := map[string]*string{"control": &m.Control, "bulk": &m.Bulk, "hints": &m.Hints}[a.Name]
			if to != nil && a.Addr != "" {
				*to = a.Addr
			}
		}
	}
	text := string(c.Encode())
	if text == was {
		return nil
	}
	return durable.WriteFile(l.ClusterFile(), []byte("# Written by zeph lab up.\n"+text), 0o644)
}

// newUUID returns a random UUID (RFC 9562, version 4).
func newUUID() string { return realtime.NewUUID().String() }
