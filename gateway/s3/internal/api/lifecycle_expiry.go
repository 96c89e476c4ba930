package api

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"zeph/gateway/s3/internal/bucket"
)

// Lifecycle rules are applied by scanning a bucket; each scan is called a pass. Every rule's deadline falls on midnight
// UTC, so one pass per day, plus one after each change to the rules, is enough.
const (
	passCheck = 5 * time.Minute // interval between checks for buckets that need a pass
	passLease = time.Hour       // how long a gateway keeps exclusive ownership of a pass
	passPage  = 1000            // versions read per request
	maxKeep   = 100             // the largest NewerNoncurrentVersions
)

var (
	errNotDue   = errors.New("the pass is not due")
	errChanged  = errors.New("the object was replaced, tagged or locked since it was listed")
	errNewRules = errors.New("the lifecycle rules have changed")
)

// runLifecycles expires objects according to their buckets' lifecycle rules until ctx is done.
func (b *s3Backend) runLifecycles(ctx context.Context, log *slog.Logger) {
	tick := time.NewTicker(clockCheck)
	defer tick.Stop()
	var checked time.Time
	for {
		checked = b.expireIfClocksAgree(ctx, checked, log)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// expire runs a lifecycle pass on each bucket that is due for one.
func (b *s3Backend) expire(ctx context.Context, now time.Time, log *slog.Logger) error {
	for after := ""; ; {
		page, err := b.store.Buckets(ctx, "", after, bucketsPerPage)
		if err != nil {
			return err
		}
		for i := range page {
			if !needsPass(&page[i], now) {
				continue
			}
			p := pass{store: b.store, bucket: page[i].Name, now: now}
			if err := p.run(ctx); errors.Is(err, errClocks) {
				return err
			} else if err != nil {
				log.Warn("cannot remove all expired objects; it is tried again in an hour", "bucket", p.bucket, "removed", p.removed, "err", err)
			} else if p.removed > 0 {
				log.Info("removed expired objects", "bucket", p.bucket, "count", p.removed)
			}
		}
		if len(page) < bucketsPerPage {
			return nil
		}
		after = page[len(page)-1].Name
	}
}

// needsPass reports whether a bucket has a lifecycle whose next pass is due.
func needsPass(e *bucket.Bucket, now time.Time) bool {
	if _, ok := e.Settings[settingLifecycle]; !ok || isPaused(e) {
		return false
	}
	next, err := time.Parse(time.RFC3339, string(e.Settings[settingNextPass]))
	return err != nil || !now.Before(next) || isMisdated(next, now)
}

// pass is one scan of a bucket that removes whatever has expired.
type pass struct {
	store   *bucket.Store
	bucket  string
	now     time.Time
	rules   *lifecycle
	removed int
}

// run performs the pass, unless another gateway is already doing so. The pass stops if the rules change or the bucket
// is removed.
func (p *pass) run(ctx context.Context) error {
	err := p.store.Annotate(ctx, p.bucket, func(e *bucket.Bucket) error {
		if !needsPass(e, p.now) {
			return errNotDue
		}
		setSetting(e, settingNextPass, []byte(p.now.Add(passLease).UTC().Format(time.RFC3339)))
		return nil
	})
	if err == nil {
		err = p.apply(bucket.WithDecisions(ctx, sameRules))
		if errors.Is(err, errClocks) {
			return errors.Join(errClocks, p.release(ctx))
		}
	}
	if errors.Is(err, errNotDue) || errors.Is(err, errNewRules) || errors.Is(err, bucket.ErrNoBucket) {
		return nil
	}
	return err
}

// sameRules is the bucket.Recheck of a pass.
func sameRules(_ string, was, now *bucket.Bucket) error {
	for _, setting := range []string{settingLifecycle, settingMinimumSize} {
		if !bytes.Equal(was.Settings[setting], now.Settings[setting]) {
			return errNewRules
		}
	}
	return nil
}

// apply applies the bucket's rules, and then schedules the next pass.
func (p *pass) apply(ctx context.Context) error {
	e, err := p.store.Bucket(ctx, p.bucket)
	if err != nil {
		return err
	}
	if p.rules, err = lifecycleOf(e); err != nil || p.rules == nil {
		return err
	}
	if err := errors.Join(p.versions(ctx), p.uploads(ctx)); err != nil {
		return err
	}
	return p.store.Annotate(ctx, p.bucket, func(e *bucket.Bucket) error {
		// A nil settingNextPass means that the rules were set again during this pass, so another pass must remain due
		// immediately.
		if e.Settings[settingNextPass] != nil {
			setSetting(e, settingNextPass, []byte(nextMidnight(p.now).Format(time.RFC3339)))
		}
		return nil
	})
}

// scope returns the longest key prefix shared by all enabled rules that satisfy the predicate has. It also reports
// whether there are any such rules.
func (l *lifecycle) scope(has func(*rule) bool) (prefix string, ok bool) {
	for i := range l.Rules {
		r := &l.Rules[i]
		if r.Status != "Enabled" || !has(r) {
			continue
		}
		p, _, _, _ := r.filter()
		if !ok {
			prefix, ok = p, true
		}
		for !strings.HasPrefix(p, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return prefix, ok
}

// removal is an object version that is due to be deleted or transitioned to another storage class.
type removal struct {
	bucket.Object
	id string             // empty for the current version of an object
	to types.StorageClass // the new storage class; empty to remove the version
	// newer holds the newer versions without which a noncurrent version would not have expired: the current one, and
	// those that the rule keeps.
	newer []bucket.Object
}

// versions expires and transitions object versions.
func (p *pass) versions(ctx context.Context) error {
	prefix, ok := p.rules.scope(func(r *rule) bool { return r.Expiration != nil || r.Noncurrent != nil || r.transitions() })
	if !ok {
		return nil
	}
	var (
		batch []removal
		// a delete marker that is the key's current version; held back until the listing shows whether older versions
		// exist
		marker *bucket.Object
		last   bucket.Object   // the previous version in the listing, which lists each key's versions newest first
		newest []bucket.Object // the key's current version, and up to maxKeep of the noncurrent ones seen so far
		errs   []error
	)
	flush := func() {
		errs = append(errs, p.remove(ctx, batch)...)
		batch = nil
	}
	settle := func() {
		if marker != nil && p.rules.expiresMarker(marker, p.now) {
			batch = append(batch, removal{Object: *marker, id: versionOf(marker)})
		}
		marker = nil
	}
	for o, err := range p.list(ctx, prefix) {
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		switch {
		case o.Latest:
			settle()
			newest = []bucket.Object{o}
			if o.Marker {
				marker = &o
			} else if p.rules.expiresCurrent(&o, p.now) {
				batch = append(batch, removal{Object: o})
			} else if to := p.rules.nextClass(&o, o.Written(), 0, p.now); to != "" {
				batch = append(batch, removal{Object: o, id: versionOf(&o), to: to})
			}
		case len(newest) == 0 || o.Key != newest[0].Key:
			// The key's current version was replaced during the listing. Leave the key to the next pass.
		default:
			marker = nil
			replaced := last.Written()
			// keep is the smallest number of newer noncurrent versions with which o expires.
			keep := sort.Search(len(newest), func(n int) bool { return p.rules.expiresOlder(&o, replaced, n, p.now) })
			if keep < len(newest) && !o.Locked(p.now, false) {
				batch = append(batch, removal{Object: o, id: versionOf(&o), newer: newest[:1+keep]})
			} else if to := p.rules.nextClass(&o, replaced, len(newest)-1, p.now); to != "" {
				batch = append(batch, removal{Object: o, id: versionOf(&o), to: to})
			}
			if len(newest) <= maxKeep {
				newest = append(newest, o)
			}
		}
		last = o
		if len(batch) >= passPage {
			flush()
			if i := slices.IndexFunc(errs, endsPass); i >= 0 {
				return errs[i]
			}
		}
	}
	settle()
	flush()
	return errors.Join(errs...)
}

// endsPass reports whether an error means that all further changes of a pass would fail too.
func endsPass(err error) bool { return errors.Is(err, errNewRules) || errors.Is(err, errClocks) }

// versionOf returns an object's version ID in the form that the store expects.
func versionOf(o *bucket.Object) string {
	if o.Version == "" {
		return nullVersion
	}
	return o.Version
}

// list iterates over all versions of all keys that start with prefix.
func (p *pass) list(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		opt := bucket.ListOptions{Prefix: prefix, Limit: passPage}
		for {
			page, err := p.store.ListVersions(ctx, p.bucket, opt)
			if err != nil {
				yield(bucket.Object{}, err)
				return
			}
			for _, o := range page.Objects {
				if !yield(o, nil) {
					return
				}
			}
			if !page.More {
				return
			}
			opt.After, opt.AfterID = page.Next, page.NextAfter
		}
	}
}

// remove deletes or transitions a batch of versions concurrently and returns any errors.
func (p *pass) remove(ctx context.Context, batch []removal) []error {
	results := make([]error, len(batch))
	inParallel(len(batch), deletesAtOnce, func(i int) {
		r := batch[i]
		changed := func(now *bucket.Object) bool {
			return now.Latest != r.Latest || !now.Modified.Equal(r.Modified) || !maps.Equal(now.Tags, r.Tags)
		}
		if r.to != "" {
			results[i] = p.store.Edit(ctx, p.bucket, r.Key, r.id, func(now *bucket.Object) error {
				if changed(now) {
					return errChanged
				}
				now.Extra = with(now.Extra, extraClass, []byte(r.to))
				return nil
			})
			return
		}
		_, results[i] = p.store.DeleteWith(ctx, p.bucket, r.Key, r.id, bucket.DeleteOptions{
			Others: r.newer, Only: r.Latest && r.Marker,
			If: func(now bucket.Object) error {
				if changed(&now) {
					return errChanged
				}
				return nil
			},
		})
	})
	var errs []error
	for i, err := range results {
		switch {
		case err == nil && batch[i].to == "":
			p.removed++
		case err == nil, errors.Is(err, bucket.ErrMarker):
		// Ignore the errors that mean that a client deleted or changed the object after it was listed.
		case isMissing(err), errors.Is(err, errChanged):
		case errors.Is(err, bucket.ErrCondition), errors.Is(err, bucket.ErrLocked):
		default:
			errs = append(errs, err)
		}
	}
	return errs
}

// uploads aborts expired multipart uploads.
func (p *pass) uploads(ctx context.Context) error {
	prefix, ok := p.rules.scope(func(r *rule) bool { return r.Abort != nil })
	if !ok {
		return nil
	}
	opt := bucket.ListOptions{Prefix: prefix, Limit: passPage}
	for {
		uploads, page, err := p.store.Uploads(ctx, p.bucket, opt)
		if err != nil {
			return err
		}
		for i := range uploads {
			u := &uploads[i]
			if !p.rules.expiresUpload(u, p.now) {
				continue
			}
			if err := p.store.Abort(ctx, p.bucket, u.Key, u.ID); err != nil && !errors.Is(err, bucket.ErrNoUpload) {
				return err
			}
			p.removed++
		}
		if !page.More {
			return nil
		}
		opt.After, opt.AfterID = page.Next, page.NextAfter
	}
}
