package api

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/gateway/s3/internal/clock"
	"zeph/pkg/status"
	"zeph/zephtest"
)

const decade = 3650 * 24 * time.Hour

// jumper is a gateway whose clock can be moved.
type jumper struct {
	wire
	skew *atomic.Int64
}

// TestClockJumps moves a gateway's clock by years or minutes and back, while a bucket has lifecycle rules and locks.
func TestClockJumps(t *testing.T) {
	t.Parallel()
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	j := jumper{skew: new(atomic.Int64)}
	j.wire = serveWithClock(t, cluster, func() time.Time { return time.Now().Add(time.Duration(j.skew.Load())) })
	j.T = t
	skews := []time.Duration{decade, -5 * decade, 10 * time.Minute}
	deadline := time.Now().Add(*soak)
	for n := 0; !t.Failed() && (n < len(skews) || time.Now().Before(deadline)); n++ {
		j.bucket = fmt.Sprint("jump-", n)
		j.excursion(skews[n%len(skews)])
	}
}

// jump moves the clock, and waits until health has noticed.
func (j *jumper) jump(skew time.Duration) {
	j.skew.Store(int64(skew))
	j.cluster.Wait(fmt.Sprint("health to notice a skew of ", skew), func(s *status.Status) bool {
		raised := slices.ContainsFunc(s.Health.Checks, func(c status.Check) bool { return c.Code == "S3_CLOCK_SKEW" })
		return raised == (skew.Abs() > clock.Tolerance)
	})
}

// tryPasses runs the lifecycle passes that the clocks allow.
func (j *jumper) tryPasses() {
	j.server.backend.expireIfClocksAgree(j.Context(), time.Time{}, slog.New(slog.NewTextHandler(j.Output(), nil)))
}

// awaitExpiry runs passes until an object is gone. The gateway's own pass may have the lease meanwhile.
func (j *jumper) awaitExpiry(path string) {
	j.cluster.Wait(path+" to expire", func(*status.Status) bool {
		j.tryPasses()
		return j.send("GET "+path, "").result == "NoSuchKey"
	})
}

// lastModified returns an object's date, which must not be before the given time.
func (j *jumper) lastModified(path string, notBefore time.Time) time.Time {
	date, err := http.ParseTime(j.want("200", "HEAD "+path, "").header.Get("Last-Modified"))
	if err != nil || date.Before(notBefore.Add(-time.Minute)) {
		j.Errorf("%s is dated %v, %v", path, date, err)
	}
	return date
}

// excursion checks the rules for clocks in a new bucket, while the clock is wrong and after it has been corrected.
func (j *jumper) excursion(skew time.Duration) {
	const rules = "<Rule><Status>Enabled</Status><Prefix/><Expiration><Days>365</Days></Expiration>" +
		"<NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration>" +
		"<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload>" +
		"</Rule><Rule><Status>Enabled</Status><Prefix>due</Prefix>" +
		"<Expiration><Date>2001-01-01T00:00:00Z</Date></Expiration></Rule>"
	started, farOff := time.Now(), skew.Abs() > clock.Tolerance
	since := func(date time.Time) string { return date.UTC().Format(http.TimeFormat) }
	j.want("200", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	j.want("200", "PUT /due", "x")
	j.want("200", "PUT /young", "x")
	j.want("200", "PUT /?object-lock", strings.Replace(lockByDefault, "GOVERNANCE", "COMPLIANCE", 1))
	locked := "/locked?versionId=" + versionIn(j.want("200", "PUT /locked", "x"))

	j.jump(skew)
	if farOff {
		j.has(j.want("ServiceUnavailable", "PUT /locked", "y").body, "default retention", "clocks disagree")
	} else {
		j.want("200", "PUT /locked", "y")
	}
	j.want("AccessDenied", "DELETE "+locked, "")
	j.want("AccessDenied", "PUT "+locked+"&retention", "<Retention/>", bypass)
	j.want("200", "PUT /?object-lock", lockOnly)
	old := "/page?versionId=" + versionIn(j.want("200", "PUT /page", "first"))
	seen := j.lastModified("/page", started)
	upload := j.begin("k")
	j.want("200", "PUT /k?partNumber=1&uploadId="+upload, "replaced")
	j.lifecycle(rules)
	j.tryPasses()
	if farOff {
		j.want("200", "GET /due", "")
		// A pass that was in flight when the clock jumped stops too.
		ctx := j.server.backend.whileClocksConfirm(j.Context(), started)
		_, err := j.server.backend.store.Delete(ctx, j.bucket, "due", "", bucket.Conditions{})
		if !errors.Is(err, errClocks) {
			j.Errorf("a pass in flight got %v", err)
		}
	}

	j.jump(0)
	j.awaitExpiry("/due")
	for _, path := range []string{"/young", locked, old} {
		j.want("200", "GET "+path, "")
	}
	j.want("200", "POST /k?uploadId="+upload, j.onePart(upload))
	newer := "/page?versionId=" + versionIn(j.want("200", "PUT /page", "second"))
	now := j.lastModified("/page", started)
	if now.After(time.Now()) {
		j.Errorf("a write is dated %v", now)
	}
	j.has(j.want("200", "GET /page", "", "If-Modified-Since: "+since(seen)).body, "second")
	j.want("200", "GET /page", "", "Range: bytes=1-", "If-Range: "+since(seen))
	j.want("200", "GET /page", "", "If-Unmodified-Since: "+since(now))
	j.want("304", "GET "+newer, "", "If-Modified-Since: "+since(now))
	j.want("204", "DELETE "+newer, "")
	j.has(j.want("200", "GET /page", "", "If-Modified-Since: "+since(now)).body, "first")
	j.want("204", "DELETE /?lifecycle", "")
}

func TestNeedsPass(t *testing.T) {
	t.Parallel()
	now := time.Date(2030, 5, 1, 23, 50, 0, 0, time.UTC)
	for next, want := range map[string]bool{
		"2030-05-01T00:00:00Z": true,
		"2030-05-02T00:00:00Z": false,
		"2030-05-02T00:50:00Z": false, // another gateway's lease
		"2030-05-03T00:00:00Z": false, // set by a gateway for which it is already past midnight
		"2030-05-04T00:00:00Z": true,
		"2040-05-02T00:00:00Z": true,
	} {
		e := &bucket.Bucket{Settings: map[string][]byte{settingLifecycle: nil, settingNextPass: []byte(next)}}
		if needsPass(e, now) != want {
			t.Errorf("a pass at %s: want due = %t", next, want)
		}
	}
}
