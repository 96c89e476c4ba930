package s3pools

import (
	"context"
	"maps"
	"regexp"
	"slices"

	"zeph/pkg/client"
)

// AttrKey is the attribute of a data object that holds the key of its S3 object.
const AttrKey = "s3.key"

var dataName = regexp.MustCompile(`^[0-9a-v]+-[0-9a-f]+\.`)

// IsDataName reports whether a name has the form RUN-NUMBER.KEY, as the names of data objects do.
func IsDataName(name string) bool { return dataName.MatchString(name) }

// IsData reports whether an object in the namespace of p holds the data of an S3 object.
func IsData(ctx context.Context, p client.Pool, name string) (bool, error) {
	if !IsDataName(name) {
		return false, nil
	}
	return hasXattr(ctx, p, name, AttrKey)
}

// BucketsWithData returns the sorted names of the buckets that have data in a pool. It needs no other pool, but it lists
// all objects, and it cannot tell a data pool that is in use from an old copy.
func BucketsWithData(ctx context.Context, p client.Pool) ([]string, error) {
	buckets := map[string]bool{}
	for info, err := range p.List(ctx, client.ListOptions{AllNamespaces: true}) {
		if err != nil && info.Name == "" { // with a name, the error concerns only that object
			return nil, err
		}
		if info.Namespace == "" || buckets[info.Namespace] {
			continue
		}
		in, err := p.Namespace(info.Namespace)
		if err != nil {
			return nil, err
		}
		isData, err := IsData(ctx, in, info.Name)
		if err != nil {
			return nil, err
		}
		if isData {
			buckets[info.Namespace] = true
		}
	}
	return slices.Sorted(maps.Keys(buckets)), nil
}
