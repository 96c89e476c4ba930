// Package s3pools reads which data pools the S3 buckets of a pool use. The gateway writes these records, and the
// commands that rename, remove and roll back pools consult them. docs/reference/s3-format.md describes the format.
package s3pools

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/internal/backup/s3backup"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

const (
	// Catalog is the object, in the default namespace, whose omap has one JSON record per bucket.
	Catalog = "buckets"
	// BindingPrefix, followed by a label, is the key of a Binding in the omap of s3backup.Object.
	BindingPrefix = "bound/"
)

// Binding records that a pool owns its buckets' data in a data pool. An import copies it unchanged, so in the copy it
// names another home and grants nothing. The zero value stands for a label that an older release recorded.
type Binding struct {
	Cluster  string        `json:"cluster"`             // see ClusterOf
	Home     osdmap.PoolID `json:"home"`                // the pool with the buckets; 0 if only known to be another pool
	Pool     osdmap.PoolID `json:"pool"`                // the data pool
	Name     string        `json:"name,omitempty"`      // Home's name at the time
	PoolName string        `json:"pool_name,omitempty"` // Pool's name at the time; empty in release 0.5

	// Unproven marks an imported pool of an older release. It may have replaced its original, so it can still write.
	Unproven bool `json:"unproven,omitempty"`
}

// ClusterOf identifies a cluster, even among clusters that were set up with the same FSID.
func ClusterOf(m *osdmap.Map) string { return fmt.Sprintf("%v/%d", m.FSID(), int64(m.Created())) }

// Resolve returns the data pool that a label stands for in the pool home. Its ID is 0 if there is none. If the bound
// pool is not in the map, the label is taken as a name, and byID is false.
func (b Binding) Resolve(m *osdmap.Map, home osdmap.PoolID, label string) (pool osdmap.Pool, byID bool) {
	if p, ok := m.Pool(b.Pool); ok && b.Cluster == ClusterOf(m) && p.ID != home {
		return p, true
	}
	if p, ok := m.PoolNamed(label); ok && p.ID != home {
		return p, false
	}
	return osdmap.Pool{}, false
}

// ReadBinding returns the binding of a label.
func ReadBinding(ctx context.Context, home client.Pool, label string) (b Binding, err error) {
	value, err := home.GetOmap(ctx, s3backup.Object, BindingPrefix+label)
	if err == nil {
		err = json.Unmarshal(value, &b)
	}
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return b, fmt.Errorf("read the binding of the data pool %s: %w", label, err)
	}
	return b, nil
}
