package s3pools

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"zeph/internal/backup/s3backup"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Scope is a set of objects that a command may change.
type Scope struct {
	Namespace     string
	AllNamespaces bool

	Names  []string               // the objects' names, if the command knows them in advance
	Has    func(name string) bool // otherwise, reports whether it may change an object with this name
	Prefix string                 // with Has, what all those names start with

	// OnlyAdds is set if existing objects stay as they are. That is harmless in a data pool, but in the gateway's own
	// pool it can revive what the gateway has removed.
	OnlyAdds bool
}

// Role is what a gateway keeps in a Scope.
type Role int

const (
	Unused Role = iota
	Home        // its keys, its catalog, or the indexes of buckets
	Data        // the data of S3 objects
)

var (
	ownObjects = []string{s3backup.Object, Catalog, s3backup.AccessKeys, s3backup.EncryptionKeys} // in the default namespace
	indexName  = regexp.MustCompile(`^index\.\d+of\d+$`)
)

// RoleOf returns what a gateway keeps in a scope of a pool, or of a snapshot. For a list of names, it sends requests
// only if a name has the form of a gateway's, so that an ordinary write does not depend on another PG. What the client
// may not read does not count, or clients with narrow caps could not write at all.
func RoleOf(ctx context.Context, p client.Pool, s Scope) (Role, error) {
	isHome, err := s.includesHome(ctx, p)
	switch {
	case isHome:
		return Home, nil
	case err != nil && !errors.Is(err, wire.NoAccess):
		return Unused, err
	}
	hasData, err := s.includesData(ctx, p)
	switch {
	case hasData:
		return Data, nil
	case errors.Is(err, wire.NoAccess):
		return Unused, nil
	}
	return Unused, err
}

func (s Scope) has(name string) bool {
	if s.Has == nil {
		return slices.Contains(s.Names, name)
	}
	return s.Has(name)
}

// includesHome reports whether p is a gateway's own pool, and the scope may include its records.
func (s Scope) includesHome(ctx context.Context, p client.Pool) (bool, error) {
	mayBeOwn := s.Namespace == "" && slices.ContainsFunc(ownObjects, s.has)
	mayBeIndex := s.Namespace != "" && (s.Has != nil || slices.ContainsFunc(s.Names, indexName.MatchString))
	if !s.AllNamespaces && !mayBeOwn && !mayBeIndex {
		return false, nil
	}
	m, err := p.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return false, err
	}
	if pool, _ := m.Pool(p.ID()); pool.Type == osdmap.Erasure {
		return false, nil
	}
	isHome, err := IsHome(ctx, p)
	if !isHome || s.AllNamespaces || mayBeOwn {
		return isHome, err
	}
	return HasBucket(ctx, p, s.Namespace)
}

// maxProbes is how many objects of a namespace must turn out not to be S3 data. In a bucket's namespace, the first one
// whose name has the right form is.
const maxProbes = 8

// includesData reports whether the scope has the data of an S3 object. Only the objects themselves show that, because a
// data pool has no catalog, and the one that names it may be unavailable.
func (s Scope) includesData(ctx context.Context, p client.Pool) (bool, error) {
	if s.OnlyAdds || (s.Namespace == "" && !s.AllNamespaces) {
		return false, nil
	}
	probes := map[string]int{}
	probe := func(namespace, name string) (bool, error) {
		if namespace == "" || !IsDataName(name) || probes[namespace] == maxProbes {
			return false, nil
		}
		probes[namespace]++
		in, err := p.Namespace(namespace)
		if err != nil {
			return false, err
		}
		isData, err := IsData(ctx, in, name)
		if errors.Is(err, client.ErrDamaged) { // replacing a corrupt object loses nothing
			return false, nil
		}
		return isData, err
	}
	if s.Has == nil {
		for _, name := range s.Names {
			if isData, err := probe(s.Namespace, name); isData || err != nil {
				return isData, err
			}
		}
		return false, nil
	}
	listed, err := p.Namespace(s.Namespace)
	if err != nil {
		return false, err
	}
	for info, err := range listed.List(ctx, client.ListOptions{AllNamespaces: s.AllNamespaces, Prefix: s.Prefix}) {
		if err != nil && info.Name == "" { // with a name, the error concerns only that object
			return false, err
		}
		if !s.AllNamespaces {
			info.Namespace = s.Namespace
		}
		if !s.Has(info.Name) {
			continue
		}
		if isData, err := probe(info.Namespace, info.Name); isData || err != nil {
			return isData, err
		}
	}
	return false, nil
}
