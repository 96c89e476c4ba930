package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/client"
)

// The pool's format is stored as an xattr of runsObject, so that a gateway can refuse to start on a pool that it would
// misread. It consists of the base version and the features in use, separated by "+".
const (
	attrFormat = "s3.format"
	format     = "1"

	// attrAllowed lists the optional features that gateways may enable by themselves. It is set when a pool is first
	// used, so a pool that release 0.2 or 0.3 created has none.
	attrAllowed = "s3.allowed"
)

// keysObject holds the access keys. An older release's "zeph-s3 key add" creates it without recording a format.
const keysObject = "keys"

// Feature is an extension of the storage format that older gateways would misread, expose or drop. See Store.Require.
type Feature string

// The features of the storage format.
const (
	FeatureACLs             Feature = "acls"              // ACLs, public access blocks and extended policies
	FeatureBoundPools       Feature = "bound-pools"       // a data pool whose name differs from its label
	FeatureDataPools        Feature = "data-pools"        // buckets whose data is in another pool
	FeatureEncryptedKeys    Feature = "encrypted-keys"    // encrypted secret keys
	FeatureEncryptedObjects Feature = "encrypted-objects" // server-side encryption
	FeatureInline           Feature = "inline"            // small objects stored in the index
	FeatureLongKeys         Feature = "long-keys"         // keys of more than 1000 bytes
)

// knownFeatures lists the features that this release supports.
var knownFeatures = []Feature{
	FeatureACLs,
	FeatureBoundPools,
	FeatureDataPools,
	FeatureEncryptedKeys,
	FeatureEncryptedObjects,
	FeatureInline,
	FeatureLongKeys,
}

// optionalFeatures lists the features that no request asks for. Enabling one could lock out an older gateway that the
// operator still needs, so an existing pool gets it only through Enable.
var optionalFeatures = []Feature{
	FeatureEncryptedKeys,
	FeatureInline,
}

// Features returns the features that this release supports.
func Features() []Feature { return slices.Clone(knownFeatures) }

// ErrOlderGateway is returned when a feature cannot be enabled because a gateway that does not support it may be
// running.
var ErrOlderGateway = errors.New("a gateway of an older release is running, or stopped less than 3 minutes ago")

// guardText is stored in Bucket.Guard and Object.Guard.
//
// Release 0.2 checks the format only at startup, so a 0.2 gateway that was paused long enough to be declared dead can
// resume after a feature has been enabled. The guard makes such a gateway fail instead of misreading an entry. The
// Guard field's JSON key differs from a timestamp field's key only in case, so release 0.2 tries to parse the guard as
// that timestamp and returns an error that quotes this text.
const guardText = "needs a newer zeph-s3"

// Require permanently adds a feature to the pool's format, after which gateways that do not support it fail to start.
// Call it before storing anything that depends on the feature, and not from a callback of another Store method. It
// returns ErrOlderGateway and changes nothing if such a gateway is registered. Once it has succeeded, further calls do
// no I/O, and release 0.2 cannot parse the bucket records and index entries that this Store writes.
func (s *Store) Require(ctx context.Context, f Feature) error {
	if _, ok := s.features.Load(f); ok {
		return nil
	}
	if err := Enable(ctx, s.cfg.Pool, f); err != nil {
		return fmt.Errorf("enable the storage feature %q: %w", f, err)
	}
	s.guarded.Store(true)
	s.features.Store(f, true)
	return nil
}

// offer is like Require for an optional feature. It reports false if the pool does not allow the feature, or an older
// gateway prevents it.
func (s *Store) offer(ctx context.Context, f Feature) (bool, error) {
	if _, ok := s.features.Load(f); ok {
		return true, nil
	}
	now, err := ReadFormat(ctx, s.cfg.Pool)
	if err != nil || !now.Allows(f) {
		return false, err
	}
	if err = s.Require(ctx, f); errors.Is(err, ErrOlderGateway) {
		return false, nil
	}
	return err == nil, err
}

// guard sets the Guard field of a bucket or object that is about to be stored. It does so only once Require has
// succeeded, because from then on any record may depend on a feature that release 0.2 does not support.
func (s *Store) guard(field *string) {
	if s.guarded.Load() {
		*field = guardText
	}
}

// Format describes the storage format of a pool.
type Format struct {
	Used []Feature // the features that a gateway must support to use the pool

	allowed []Feature // see attrAllowed
	exists  bool      // a format has been recorded
}

// Allows reports whether gateways may use a feature without a further step by the operator.
func (f Format) Allows(feature Feature) bool {
	return !slices.Contains(optionalFeatures, feature) || slices.Contains(f.Used, feature) ||
		slices.Contains(f.allowed, feature)
}

// ReadFormat returns a pool's format, or an error if the format is from a newer release.
func ReadFormat(ctx context.Context, pool client.Pool) (Format, error) {
	attrs, err := pool.Xattrs(ctx, runsObject)
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return Format{}, err
	}
	text, exists := attrs[attrFormat]
	version, used := parseFormat(text)
	if exists && (version != format || !supports(knownFeatures, used)) {
		return Format{}, fmt.Errorf("the buckets in the pool %s have the format %q, and this gateway supports %q: "+
			"use a newer release of zeph-s3", pool.Name(), text, formatOf(knownFeatures))
	}
	_, allowed := parseFormat(attrs[attrAllowed])
	return Format{used, allowed, exists}, nil
}

// parseFormat returns the features in the value of attrFormat or attrAllowed.
func parseFormat(text []byte) (version string, features []Feature) {
	names := strings.Split(string(text), "+")
	for _, name := range names[1:] {
		features = append(features, Feature(name))
	}
	return names[0], features
}

// supports reports whether known includes every feature in needed.
func supports(known, needed []Feature) bool {
	return !slices.ContainsFunc(needed, func(f Feature) bool { return !slices.Contains(known, f) })
}

// formatOf returns the format of a pool that uses the given features.
func formatOf(features []Feature) string {
	text := format
	for _, f := range slices.Compact(slices.Sorted(slices.Values(features))) {
		text += "+" + string(f)
	}
	return text
}

// Enable permanently adds features to a pool's format, and records the base format if the pool has none. It returns
// ErrOlderGateway if a registered gateway does not support them. Running gateways start to use them within seconds.
func Enable(ctx context.Context, pool client.Pool, features ...Feature) error {
	if !supports(knownFeatures, features) {
		return fmt.Errorf("enable the storage features %v: this release supports only %v", features, knownFeatures)
	}
	for {
		w := new(client.Write)
		switch info, err := pool.Stat(ctx, runsObject); {
		case errors.Is(err, client.ErrNotFound):
			w.Absent()
			if _, err := pool.Stat(ctx, keysObject); errors.Is(err, client.ErrNotFound) {
				w.SetXattr(attrAllowed, []byte(formatOf(optionalFeatures)))
			} else if err != nil {
				return err
			}
		case err != nil:
			return err
		default:
			w.IsVersion(info.Version) // makes the write fail if another gateway registers in the meantime
		}
		now, err := ReadFormat(ctx, pool)
		recorded := err == nil && now.exists && supports(now.Used, features)
		if err != nil || recorded {
			return err
		}
		runs, err := readRuns(ctx, pool)
		if err != nil {
			return err
		}
		for _, r := range runs {
			if !r.Ended && !r.Dead && !supports(r.Features, features) {
				return ErrOlderGateway
			}
		}
		_, err = pool.Apply(ctx, runsObject, w.SetXattr(attrFormat, []byte(formatOf(append(now.Used, features...)))))
		if !errors.Is(err, client.ErrMismatch) && !errors.Is(err, client.ErrExists) {
			return err
		}
	}
}

// KeyEncryptionEnabled reports whether EnableKeyEncryption has succeeded for a pool.
func KeyEncryptionEnabled(ctx context.Context, pool client.Pool) (bool, error) {
	now, err := ReadFormat(ctx, pool)
	return slices.Contains(now.Used, FeatureEncryptedKeys), err
}

// EnableKeyEncryption permanently marks a pool so that gateways which cannot decrypt secret keys fail to start. It
// returns ErrOlderGateway and changes nothing if such a gateway is registered.
func EnableKeyEncryption(ctx context.Context, pool client.Pool) error {
	return Enable(ctx, pool, FeatureEncryptedKeys)
}
