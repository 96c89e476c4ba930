package bucket

import (
	"context"
	"errors"

	"zeph/pkg/client"
)

// AnnotateAll is like Store.Annotate for every bucket of a pool, without registering as a gateway. f reports whether it
// has changed the bucket, and may be called several times for one.
func AnnotateAll(ctx context.Context, pool client.Pool, f func(*Bucket) bool) error {
	if _, err := ReadFormat(ctx, pool); err != nil {
		return err
	}
	all, err := allBuckets(ctx, pool)
	if err != nil {
		return err
	}
	s := newStore(Config{Pool: pool}, defaultTimes)
	for i := range all {
		if !f(&all[i]) {
			continue
		}
		err := s.Annotate(ctx, all[i].Name, func(b *Bucket) error {
			if !f(b) {
				return errSame
			}
			return nil
		})
		if err != nil && !errors.Is(err, errSame) && !errors.Is(err, ErrNoBucket) {
			return err
		}
	}
	return nil
}
