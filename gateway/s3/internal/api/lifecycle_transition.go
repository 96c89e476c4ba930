package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

const (
	smallObject    = 128 << 10 // by default, objects below this size keep their storage class
	infrequentDays = 30        // minimum age for a transition to STANDARD_IA or ONEZONE_IA
)

// transition is the lifecycle action that changes a version's storage class. Exactly one of Days, Date and OlderDays is
// set; the schema allows OlderDays and Keep only for noncurrent versions, and the others only for current ones.
type transition struct {
	Days      *int  `xml:"Days"`
	Date      *date `xml:"Date"`
	OlderDays *int  `xml:"NoncurrentDays"` // days after the version became noncurrent
	// number of most recent noncurrent versions that are exempt
	Keep  *int               `xml:"NewerNoncurrentVersions"`
	Class types.StorageClass `xml:"StorageClass"`
}

// transitions reports whether a rule changes storage classes.
func (r *rule) transitions() bool { return len(r.Transitions)+len(r.OlderTransitions) > 0 }

// checkTransitions returns an error if one of a rule's transitions is invalid.
func (r *rule) checkTransitions() error {
	for _, t := range slices.Concat(r.Transitions, r.OlderTransitions) {
		days, minimum := cmp.Or(t.Days, t.OlderDays), 0
		if t.Class == types.StorageClassStandardIa || t.Class == types.StorageClassOnezoneIa {
			minimum = infrequentDays
		}
		switch {
		case (days == nil) == (t.Date == nil), t.Keep != nil && (*t.Keep < 1 || *t.Keep > maxKeep),
			coldness(t.Class) < coldness(types.StorageClassStandardIa):
			return s3err.GetAPIError(s3err.ErrMalformedXML)
		case t.Date != nil && !t.Date.Equal(t.Date.Truncate(24*time.Hour)):
			return invalid("InvalidArgument", "'Date' must be at midnight GMT")
		case days != nil && (*days < minimum || *days > maxDays):
			return invalid("InvalidArgument", "The number of days for a transition to %s must be from %d to %d",
				t.Class, minimum, maxDays)
		}
	}
	return nil
}

// coldness returns a class's position in storageClasses, or -1 for an unknown class.
func coldness(class types.StorageClass) int { return slices.Index(storageClasses, class) }

// nextClass returns the coldest storage class to which a version is due to move, or "" if there is none. The since
// argument is the version's creation time or, for a noncurrent version, the time it was replaced. The newer argument is
// the number of more recent noncurrent versions.
func (l *lifecycle) nextClass(o *bucket.Object, since time.Time, newer int, now time.Time) (to types.StorageClass) {
	for i := range l.Rules {
		r := &l.Rules[i]
		actions := r.OlderTransitions
		if o.Latest {
			actions = r.Transitions
		}
		for _, t := range actions {
			days := cmp.Or(t.Days, t.OlderDays)
			oldEnough := days != nil && due(since, *days, now)
			dateReached := t.Date != nil && !now.Before(t.Date.Time)
			isDue := oldEnough || dateReached
			if isDue && !o.Marker && r.selects(o) && (t.Keep == nil || newer >= *t.Keep) &&
				l.allowsSize(r, o.Size, t.Class) && coldness(t.Class) > coldness(cmp.Or(to, classOf(o))) {
				to = t.Class
			}
		}
	}
	return to
}

// allowsSize reports whether an object is large enough for a transition. A size filter overrides the default minimum.
func (l *lifecycle) allowsSize(r *rule, size int64, to types.StorageClass) bool {
	_, _, above, below := r.filter()
	hasSizeFilter := above != nil || below != nil
	classTakesAnySize := l.minimumSize == minimumSizes[1] && coldness(to) >= coldness(types.StorageClassGlacier)
	return size >= smallObject || hasSizeFilter || classTakesAnySize
}
