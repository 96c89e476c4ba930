package bucket

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"zeph/gateway/s3/internal/index"
)

// commonPrefix returns the part of a key that ends with the first delimiter after the prefix. It returns "" if there is
// no such delimiter, in which case the listing shows the key itself.
func (o *ListOptions) commonPrefix(key string) string {
	if o.Delimiter == "" || !strings.HasPrefix(key, o.Prefix) {
		return ""
	}
	i := strings.Index(key[len(o.Prefix):], o.Delimiter)
	if i < 0 {
		return ""
	}
	return key[:len(o.Prefix)+i+len(o.Delimiter)]
}

// start returns the position after which the listing starts. If After falls within a common prefix, all keys with that
// prefix are skipped, because an earlier page already returned the prefix.
func (o *ListOptions) start() index.Position {
	if common := o.commonPrefix(o.After); common != "" {
		return index.Position{Key: common, PastAll: true}
	}
	return index.Position{Key: o.After, PastKey: o.After != ""}
}

// pager fills a page of a listing.
type pager struct {
	opt  ListOptions
	page Page
	used int // number of objects, uploads and common prefixes in the page
}

// add accounts for the next listing entry. The result item reports whether the caller should append the entry to the
// page, and full reports whether the page is full. If the key falls under a common prefix, add appends that prefix to
// the page instead and advances the scan past it.
func (p *pager) add(key, id string, scan *index.Scan) (item, full bool) {
	common := p.opt.commonPrefix(key)
	if n := len(p.page.Prefixes); common != "" && n > 0 && p.page.Prefixes[n-1] == common {
		return false, false // the prefix is already listed; this entry was read before the scan skipped it
	}
	if p.used == p.opt.Limit {
		p.page.More = true
		return false, true
	}
	p.used++
	if common == "" {
		p.page.Next, p.page.NextAfter = key, id
		return true, false
	}
	p.page.Prefixes = append(p.page.Prefixes, common)
	p.page.Next, p.page.NextAfter = common, ""
	scan.SkipTo(index.Position{Key: common, PastAll: true})
	return false, false
}

// listError translates a listing error for the caller.
func listError(bucket string, err error) error {
	if errors.Is(err, index.ErrRemoved) {
		return ErrNoBucket
	}
	return fmt.Errorf("list the bucket %s: %w", bucket, err)
}

// List lists the current versions of objects, without delete markers.
func (s *Store) List(ctx context.Context, bucket string, opt ListOptions) (*Page, error) {
	b, err := s.space(ctx, bucket)
	if err != nil || opt.Limit <= 0 {
		return &Page{}, err
	}
	p := pager{opt: opt}
	scan := b.index.Scan(ctx, kindCurrent, opt.Prefix, opt.start()).Expect(opt.Limit + 1)
	for row, err := range scan.Rows() {
		var o Object
		if err == nil {
			o, err = parseObject(row)
		}
		if err != nil {
			return nil, listError(bucket, err)
		}
		if o.Marker {
			continue
		}
		item, full := p.add(o.Key, "", scan)
		if full {
			break
		}
		if item {
			p.page.Objects = append(p.page.Objects, o)
		}
	}
	return b.listed(ctx, &p.page)
}

// ListVersions lists all versions, the newest of each key first. A version that exists throughout a listing appears in
// it exactly once, even if it becomes current or noncurrent meanwhile.
func (s *Store) ListVersions(ctx context.Context, bucket string, opt ListOptions) (*Page, error) {
	b, err := s.space(ctx, bucket)
	if err != nil || opt.Limit <= 0 {
		return &Page{}, err
	}
	p := pager{opt: opt}
	start := opt.start()
	if opt.AfterID != "" && opt.commonPrefix(opt.After) == "" {
		place, err := b.placeOf(ctx, opt.After, opt.AfterID)
		if err != nil {
			return nil, listError(bucket, err)
		}
		start = index.Position{Key: opt.After, Sub: place}
	}
	scan := b.index.Scan(ctx, kindCurrent, opt.Prefix, start).Merge(kindOlder, placeOfRow).Expect(opt.Limit + 1)
	for row, err := range scan.Rows() {
		var o Object
		if err == nil {
			o, err = parseObject(row)
		}
		if err != nil {
			return nil, listError(bucket, err)
		}
		// Resume from the version's position, because the ID "null" no longer has one once that version is deleted.
		id := o.place()
		if o.Version == "" && b.Versioning == "" {
			id = nullVersion
		}
		o.Latest = o.Latest && o.Key != p.page.Next // a newer version was listed before it was deleted
		item, full := p.add(o.Key, id, scan)
		if full {
			break
		}
		if item {
			p.page.Objects = append(p.page.Objects, o)
		}
	}
	return b.listed(ctx, &p.page)
}

// placeOfRow returns the sort position of a kindCurrent row. The listing reports a row that cannot be parsed.
func placeOfRow(row index.Row) string {
	o, _ := parseObject(row)
	return o.place()
}

// placeOf returns the sort position from which a listing resumes after the given version. If the position is unknown,
// it returns "", which repeats the key's versions rather than skipping any.
func (b *space) placeOf(ctx context.Context, key, version string) (string, error) {
	if version != nullVersion {
		return version, nil // the ID is the position, even if the version has since been removed
	}
	now, err := b.current(ctx, key)
	switch {
	case err != nil || now == nil:
		return "", err
	case now.Version == "":
		return now.place(), nil
	}
	return now.Null, nil
}

// listed returns a page, unless it may have come from a new bucket that has taken this bucket's name.
func (b *space) listed(ctx context.Context, page *Page) (*Page, error) {
	if _, err := b.latest(ctx); err != nil {
		return nil, err
	}
	return page, nil
}

// Uploads lists the uploads in progress.
func (s *Store) Uploads(ctx context.Context, bucket string, opt ListOptions) (uploads []Upload, page *Page, err error) {
	b, err := s.space(ctx, bucket)
	if err != nil || opt.Limit <= 0 {
		return nil, &Page{}, err
	}
	p := pager{opt: opt}
	start := opt.start()
	if opt.AfterID != "" && opt.commonPrefix(opt.After) == "" {
		start = index.Position{Key: opt.After, Sub: opt.AfterID}
	}
	scan := b.index.Scan(ctx, kindUpload, opt.Prefix, start).Expect(opt.Limit + 1)
	for row, err := range scan.Rows() {
		var u Upload
		if err == nil {
			u, err = parseUpload(row)
		}
		if err != nil {
			return nil, nil, listError(bucket, err)
		}
		item, full := p.add(u.Key, u.ID, scan)
		if full {
			break
		}
		if item {
			uploads = append(uploads, u)
		}
	}
	if page, err = b.listed(ctx, &p.page); err != nil {
		return nil, nil, err
	}
	return uploads, page, nil
}
