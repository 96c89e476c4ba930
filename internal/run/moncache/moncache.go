// Package moncache helps clients and daemons find the monitors when their cluster file is out of date.
//
// A process that learns of a monitor that is not in its cluster file saves the monmap in the user's state directory.
// Later processes with the same cluster file try the saved monitors too, so the file keeps working after all of its
// monitors have been replaced. The Python client shares the cache (python/zeph/_moncache.py).
//
//	~/.local/state/zeph/monitors/FSID.HASH.json
//
// HASH is a hash of the monitor names and control addresses in the cluster file. A clone of a cluster has the same fsid
// but different addresses, so it never uses the original's cache entry. The cache is only a hint: an entry that cannot
// be read or written is ignored, and a cached monitor must authenticate like any other.
package moncache

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// entry is the content of one cache file.
type entry struct {
	Version uint64 `json:"version"` // version of the cached monmap
	File    []mon  `json:"file"`    // the monitors in the cluster file
	Mons    []mon  `json:"mons"`    // the monitors in the monmap
}

type mon struct {
	Name    string `json:"name"`
	Control string `json:"control"`
	Bulk    string `json:"bulk,omitempty"`
	Hints   string `json:"hints,omitempty"`
}

func encodeMons(mons []realtime.ClusterMon) (all []mon) {
	for _, m := range mons {
		all = append(all, mon{m.Name, m.Control, m.Bulk, m.Hints})
	}
	return all
}

// decodeMons converts cached monitor entries to realtime.ClusterMon values, skipping invalid ones.
func decodeMons(mons []mon) (all []realtime.ClusterMon) {
	for _, m := range mons {
		if _, err := wire.ParseEntity("mon." + m.Name); err == nil && m.Control != "" {
			all = append(all, realtime.ClusterMon{Name: m.Name, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints})
		}
	}
	return all
}

// prefix returns the path prefix shared by all cache files of a cluster, or "" if the user has no state directory.
func prefix(fsid osdmap.UUID) string {
	dir, err := runninglab.StateDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "monitors", fsid.String()+".")
}

// Path returns the path of the cache file for a cluster file. It returns "" if the user has no state directory or the
// cluster does not use TCP, as in tests.
func Path(file *realtime.Cluster) string {
	var lines []string
	for _, m := range file.Mons {
		if !strings.HasPrefix(m.Control, "tcp://") {
			return ""
		}
		lines = append(lines, m.Name+" "+m.Control+"\n")
	}
	start := prefix(file.FSID)
	if start == "" {
		return ""
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return fmt.Sprintf("%s%x.json", start, sum[:8])
}

// read loads the cache file at path. It returns the zero entry if the file is missing or invalid.
func read(path string) (e entry) {
	if text, err := os.ReadFile(path); err != nil || json.Unmarshal(text, &e) != nil {
		return entry{}
	}
	return e
}

// has reports whether mons includes a monitor with the same name and control address as m.
func has(mons []realtime.ClusterMon, m realtime.ClusterMon) bool {
	return slices.ContainsFunc(mons, func(o realtime.ClusterMon) bool { return o.Name == m.Name && o.Control == m.Control })
}

// Merge returns the monitors of all lists, in order and without duplicates. A name appears more than once if the lists
// disagree about its address.
func Merge(lists ...[]realtime.ClusterMon) (all []realtime.ClusterMon) {
	for _, m := range slices.Concat(lists...) {
		if !has(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// Seeds returns the monitors to try for a cluster file. Monitors from the cached monmap come first, because the file
// may list removed monitors, and connecting to one can block until a timeout. If the file is outdated, the result has
// more entries than file.Mons.
func Seeds(file *realtime.Cluster) []realtime.ClusterMon {
	return Merge(decodeMons(read(Path(file)).Mons), file.Mons)
}

// Current is like Seeds, but also returns the monitors that have been added to the cluster file since it was read.
func Current(file *realtime.Cluster) []realtime.ClusterMon {
	return Merge(file.Reread().Mons, Seeds(file))
}

// Save caches a monmap if the cluster file is missing one of its monitors, or if an older monmap is cached.
func Save(file *realtime.Cluster, m *wire.Monmap) {
	path := Path(file)
	if path == "" {
		return
	}
	cached, mons := read(path), realtime.ClusterOf(file.FSID, m).Mons
	for i, now := range mons {
		// If the cluster file lists the same monitor (same name and store id) at a different address, the file takes
		// precedence, because it may describe a cloned cluster whose monmap still has the original's addresses.
		if listed, ok := file.Mon(now.Name); ok && listed.Store == now.Store {
			mons[i] = *listed
		}
	}
	isNewer := m.Version > max(cached.Version, file.Version)
	fileSuffices := cached.Version == 0 && len(Merge(file.Mons, mons)) == len(file.Mons)
	if !isNewer || fileSuffices {
		return
	}
	text, _ := json.Marshal(entry{m.Version, encodeMons(file.Mons), encodeMons(mons)}) // cannot fail for these types
	_ = replace(path, text)
}

// replace replaces a file atomically, even if other processes do so at the same time. It does not sync, because it runs
// on a client's event loop.
func replace(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := f.Write(text); err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// OldFiles returns the monitors listed in each outdated cluster file that this user has used to reach the cluster.
func OldFiles(fsid osdmap.UUID) (files [][]realtime.ClusterMon) {
	dir, start := filepath.Split(prefix(fsid))
	entries, _ := os.ReadDir(dir) // a missing directory is an empty cache
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), start) {
			files = append(files, decodeMons(read(filepath.Join(dir, e.Name())).File))
		}
	}
	return files
}
