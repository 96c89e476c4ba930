package api

import (
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

const (
	maxRules = 1000 // per bucket
	// largest day count in a rule, as on AWS; much larger values would overflow and yield a date in the past
	maxDays = 1<<31 - 1
)

// lifecycleName is the name of a lifecycle document's root element.
var lifecycleName = xml.Name{Space: s3Namespace, Local: "LifecycleConfiguration"}

// lifecycle is a bucket's lifecycle configuration: the rules that expire objects or change their storage class by age.
type lifecycle struct {
	XMLName xml.Name // should equal lifecycleName, but some clients omit the namespace
	Rules   []rule   `xml:"Rule"`

	minimumSize string // one of minimumSizes; set by lifecycleOf
}

// rule is a lifecycle rule. Absent elements are nil, so that GET returns exactly what the client sent in its PUT.
type rule struct {
	ID         string      `xml:"ID"`
	Status     string      `xml:"Status"`     // Enabled or Disabled
	Prefix     *string     `xml:"Prefix"`     // sent by old clients instead of a filter
	Filter     *ruleFilter `xml:"Filter"`     // nil: all objects
	Expiration *expiration `xml:"Expiration"` // applies to current versions
	Noncurrent *noncurrent `xml:"NoncurrentVersionExpiration"`
	Abort      *abort      `xml:"AbortIncompleteMultipartUpload"`

	Transitions      []transition `xml:"Transition"`
	OlderTransitions []transition `xml:"NoncurrentVersionTransition"`
}

// ruleFilter selects objects. It holds either a single condition or an And of several.
type ruleFilter struct {
	Prefix *string      `xml:"Prefix"`
	Tag    *ruleTag     `xml:"Tag"`
	Above  *int64       `xml:"ObjectSizeGreaterThan"`
	Below  *int64       `xml:"ObjectSizeLessThan"`
	And    *ruleFilters `xml:"And"`
}

type ruleFilters struct {
	Prefix *string   `xml:"Prefix"`
	Tags   []ruleTag `xml:"Tag"`
	Above  *int64    `xml:"ObjectSizeGreaterThan"`
	Below  *int64    `xml:"ObjectSizeLessThan"`
}

type ruleTag struct {
	Key   string `xml:"Key"`
	Value string `xml:"Value"`
}

// expiration is the lifecycle action that deletes objects or, in a versioned bucket, adds delete markers. Exactly one
// field is set.
type expiration struct {
	Days    *int  `xml:"Days"`
	Date    *date `xml:"Date"`
	Markers *bool `xml:"ExpiredObjectDeleteMarker"` // removes delete markers that have no older versions
}

// date is a calendar day, represented as midnight UTC. Some clients send only the date, without a time.
type date struct{ time.Time }

// UnmarshalText parses 2026-12-31T00:00:00Z or 2026-12-31.
func (d *date) UnmarshalText(text []byte) (err error) {
	if d.Time, err = time.Parse(time.RFC3339, string(text)); err != nil {
		d.Time, err = time.Parse(time.DateOnly, string(text))
	}
	return err
}

// noncurrent is the lifecycle action that expires noncurrent object versions.
type noncurrent struct {
	Days *int `xml:"NoncurrentDays"`          // days after the version became noncurrent
	Keep *int `xml:"NewerNoncurrentVersions"` // number of noncurrent versions to keep
}

// abort is the lifecycle action that aborts incomplete multipart uploads.
type abort struct {
	Days *int `xml:"DaysAfterInitiation"`
}

// parseLifecycle parses a client's lifecycle document and ensures that every rule has an ID.
func parseLifecycle(doc []byte) (*lifecycle, error) {
	var l lifecycle
	if err := xml.Unmarshal(doc, &l); err != nil || l.XMLName.Local != lifecycleName.Local || len(l.Rules) == 0 || len(l.Rules) > maxRules {
		return nil, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	l.XMLName = lifecycleName
	ids := map[string]bool{}
	for i := range l.Rules {
		r := &l.Rules[i]
		if err := r.check(); err != nil {
			return nil, err
		}
		if r.ID != "" && ids[r.ID] {
			return nil, invalid("InvalidArgument", "Rule ID must be unique. Found same ID for more than one rule: %s", r.ID)
		}
		ids[r.ID] = true
	}
	for i, n := 0, 1; i < len(l.Rules); i++ {
		for l.Rules[i].ID == "" {
			if id := fmt.Sprintf("rule-%d", n); !ids[id] {
				l.Rules[i].ID = id
			}
			n++
		}
	}
	return &l, nil
}

// check returns an error if a rule is invalid or needs a feature that Zeph does not support.
func (r *rule) check() error {
	malformed := s3err.GetAPIError(s3err.ErrMalformedXML)
	validStatus := r.Status == "Enabled" || r.Status == "Disabled"
	twoFilters := r.Prefix != nil && r.Filter != nil
	if !validStatus || twoFilters {
		return malformed
	}
	if len(r.ID) > 255 {
		return invalid("InvalidArgument", "ID length should not exceed allowed limit of 255")
	}
	if r.Expiration == nil && r.Noncurrent == nil && r.Abort == nil && !r.transitions() {
		return invalid("InvalidRequest", "At least one action needs to be specified in a rule")
	}
	_, tags, above, below := r.filter()
	if f := r.Filter; f != nil {
		conditions := 0
		for _, set := range []bool{f.Prefix != nil, f.Tag != nil, f.Above != nil, f.Below != nil, f.And != nil} {
			if set {
				conditions++
			}
		}
		if conditions > 1 {
			return malformed
		}
	}
	if r.Abort != nil && (len(tags) > 0 || above != nil || below != nil) {
		return invalid("InvalidRequest", "AbortIncompleteMultipartUpload cannot be specified with tags or sizes")
	}
	days := map[string]*int{}
	if e := r.Expiration; e != nil {
		set := 0
		for _, is := range []bool{e.Days != nil, e.Date != nil, e.Markers != nil} {
			if is {
				set++
			}
		}
		if set != 1 {
			return malformed
		}
		if e.Date != nil && !e.Date.Equal(e.Date.Truncate(24*time.Hour)) {
			return invalid("InvalidArgument", "'Date' must be at midnight GMT")
		}
		if e.Markers != nil && len(tags) > 0 {
			return invalid("InvalidRequest", "ExpiredObjectDeleteMarker cannot be specified with tags")
		}
		if e.Days != nil {
			days["Expiration"] = e.Days
		}
	}
	if n := r.Noncurrent; n != nil {
		badKeep := n.Keep != nil && (*n.Keep < 1 || *n.Keep > maxKeep)
		if n.Days == nil || badKeep {
			return malformed
		}
		days["NoncurrentVersionExpiration"] = n.Days
	}
	if r.Abort != nil {
		if r.Abort.Days == nil {
			return malformed
		}
		days["AbortIncompleteMultipartUpload"] = r.Abort.Days
	}
	for action, n := range days {
		if *n < 1 || *n > maxDays {
			return invalid("InvalidArgument", "The number of days for the action %s must be from 1 to %d", action, maxDays)
		}
	}
	return r.checkTransitions()
}

// filter returns the conditions of a rule. Absent ones are empty or nil.
func (r *rule) filter() (prefix string, tags []ruleTag, above, below *int64) {
	first := r.Prefix
	if f := r.Filter; f != nil {
		first, above, below = f.Prefix, f.Above, f.Below
		if f.Tag != nil {
			tags = []ruleTag{*f.Tag}
		}
		if f.And != nil {
			first, tags, above, below = f.And.Prefix, f.And.Tags, f.And.Above, f.And.Below
		}
	}
	if first != nil {
		prefix = *first
	}
	return prefix, tags, above, below
}

// selects reports whether a rule applies to a version of an object.
func (r *rule) selects(o *bucket.Object) bool {
	prefix, tags, above, below := r.filter()
	tooSmall := above != nil && o.Size <= *above
	tooLarge := below != nil && o.Size >= *below
	if r.Status != "Enabled" || !strings.HasPrefix(o.Key, prefix) || tooSmall || tooLarge {
		return false
	}
	for _, t := range tags {
		if value, ok := o.Tags[t.Key]; !ok || value != t.Value {
			return false
		}
	}
	return true
}

// due reports whether the given number of days has elapsed between since and now. As on AWS, the deadline is rounded up
// to midnight UTC.
func due(since time.Time, days int, now time.Time) bool {
	end := since.UTC().AddDate(0, 0, min(days, maxDays))
	midnight := end.Truncate(24 * time.Hour)
	if midnight.Before(end) {
		midnight = midnight.AddDate(0, 0, 1)
	}
	return !now.Before(midnight)
}

// expiresCurrent reports whether a rule removes the current version of an object.
func (l *lifecycle) expiresCurrent(o *bucket.Object, now time.Time) bool {
	for i := range l.Rules {
		r := &l.Rules[i]
		e := r.Expiration
		if e == nil || !r.selects(o) {
			continue
		}
		oldEnough := e.Days != nil && due(o.Written(), *e.Days, now)
		dateReached := e.Date != nil && !now.Before(e.Date.Time)
		if oldEnough || dateReached {
			return true
		}
	}
	return false
}

// expiresMarker reports whether a rule removes a delete marker that has no older versions.
func (l *lifecycle) expiresMarker(o *bucket.Object, now time.Time) bool {
	for i := range l.Rules {
		r := &l.Rules[i]
		e := r.Expiration
		if e == nil || !r.selects(o) {
			continue
		}
		removesMarkers := e.Markers != nil && *e.Markers
		oldEnough := e.Days != nil && due(o.Written(), *e.Days, now)
		if removesMarkers || oldEnough {
			return true
		}
	}
	return false
}

// expiresOlder reports whether a rule expires a noncurrent version. replaced is when the version became noncurrent, and
// newer is the number of more recent noncurrent versions.
func (l *lifecycle) expiresOlder(o *bucket.Object, replaced time.Time, newer int, now time.Time) bool {
	for i := range l.Rules {
		r := &l.Rules[i]
		if n := r.Noncurrent; n != nil && r.selects(o) && due(replaced, *n.Days, now) && (n.Keep == nil || newer >= *n.Keep) {
			return true
		}
	}
	return false
}

// expiresUpload reports whether a rule removes an upload in progress.
func (l *lifecycle) expiresUpload(u *bucket.Upload, now time.Time) bool {
	for i := range l.Rules {
		r := &l.Rules[i]
		if r.Abort != nil && r.selects(&u.Object) && due(u.Begun, *r.Abort.Days, now) {
			return true
		}
	}
	return false
}
