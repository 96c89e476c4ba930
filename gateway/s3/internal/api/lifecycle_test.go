package api

import (
	"encoding/xml"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

func rules(t *testing.T, doc string) *lifecycle {
	t.Helper()
	l, err := parseLifecycle([]byte("<LifecycleConfiguration>" + doc + "</LifecycleConfiguration>"))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// TestParseLifecycle checks which rules are accepted.
func TestParseLifecycle(t *testing.T) {
	for _, c := range []struct{ doc, code string }{
		{`<Rule><Status>Enabled</Status><Prefix>a/</Prefix><Expiration><Days>1</Days></Expiration></Rule>`, ""},
		{`<Rule><Status>Enabled</Status><Filter/><Expiration><Date>2026-12-31</Date></Expiration></Rule>`, ""},
		{`<Rule><Status>Enabled</Status><Filter/><Expiration><Date>2026-12-31T00:00:00.000Z</Date></Expiration></Rule>`, ""},
		{``, "MalformedXML"},
		{`<Rule><Status>enabled</Status><Expiration><Days>1</Days></Expiration></Rule>`, "MalformedXML"},
		{`<Rule><Status>Enabled</Status><Expiration><Days>many</Days></Expiration></Rule>`, "MalformedXML"},
		{`<Rule><Status>Enabled</Status><Expiration/></Rule>`, "MalformedXML"},
		{`<Rule><Status>Enabled</Status><Prefix/><Filter/><Expiration><Days>1</Days></Expiration></Rule>`, "MalformedXML"},
		{`<Rule><Status>Enabled</Status></Rule>`, "InvalidRequest"},
		{`<Rule><Status>Enabled</Status><Expiration><Days>0</Days></Expiration></Rule>`, "InvalidArgument"},
		{`<Rule><Status>Enabled</Status><Expiration><Date>2026-12-31T12:00:00Z</Date></Expiration></Rule>`, "InvalidArgument"},
		{strings.Repeat(`<Rule><ID>x</ID><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>`, 2), "InvalidArgument"},
		{`<Rule><Status>Enabled</Status><Expiration><Days>9223372036854775807</Days></Expiration></Rule>`, "InvalidArgument"},
	} {
		_, err := parseLifecycle([]byte("<LifecycleConfiguration>" + c.doc + "</LifecycleConfiguration>"))
		code := ""
		if e, ok := errors.AsType[s3err.APIError](err); ok {
			code = e.Code
		}
		if code != c.code {
			t.Errorf("%s: %q, want %q", c.doc, code, c.code)
		}
	}
}

// TestLifecycleIsReturned checks that a client reads back the lifecycle rules that it stored, each with an ID.
func TestLifecycleIsReturned(t *testing.T) {
	const doc = `<Rule><ID>rule-1</ID><Status>Disabled</Status><Filter><Tag><Key>k</Key><Value></Value></Tag></Filter><Expiration><Days>3</Days></Expiration></Rule>`
	const more = `<Status>Enabled</Status><Filter></Filter><AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>`
	got, err := xml.Marshal(rules(t, doc+"<Rule>"+more))
	want := `<LifecycleConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + doc + "<Rule><ID>rule-2</ID>" + more + "</LifecycleConfiguration>"
	if err != nil || string(got) != want {
		t.Errorf("%v\n%s, want\n%s", err, got, want)
	}
}

// TestExpiry checks which versions the rules remove, and when.
func TestExpiry(t *testing.T) {
	at := func(text string) time.Time {
		parsed, err := time.Parse("2006-01-02 15:04", text)
		if err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	l := rules(t, `
		<Rule><Status>Enabled</Status><Prefix>logs/</Prefix><Expiration><Days>2</Days></Expiration></Rule>
		<Rule><Status>Disabled</Status><Prefix/><Expiration><Days>1</Days></Expiration></Rule>
		<Rule><Status>Enabled</Status><Filter><And><Prefix>logs/</Prefix><Tag><Key>keep</Key><Value>no</Value></Tag></And></Filter><Expiration><Date>2026-12-02</Date></Expiration></Rule>
		<Rule><Status>Enabled</Status><Filter><Prefix>logs/old</Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>`)
	if p, ok := l.scope(func(r *rule) bool { return r.Expiration != nil || r.Noncurrent != nil }); p != "logs/" || !ok {
		t.Errorf("the common prefix is %q, %v", p, ok)
	}
	log := bucket.Object{Key: "logs/a", Modified: at("2026-12-01 10:00")}
	tagged := log
	tagged.Tags = map[string]string{"keep": "no"}
	other := log
	other.Key = "photos/a"
	for _, c := range []struct {
		o    bucket.Object
		now  string
		want bool
	}{
		{log, "2026-12-03 23:59", false},
		{log, "2026-12-04 00:00", true}, // the two-day period is rounded up to the next midnight
		{tagged, "2026-12-01 23:59", false},
		{tagged, "2026-12-02 00:00", true},
		{other, "2027-12-02 00:00", false},
	} {
		if got := l.expiresCurrent(&c.o, at(c.now)); got != c.want {
			t.Errorf("%s with tags %v at %s: %v", c.o.Key, c.o.Tags, c.now, got)
		}
	}
	old := bucket.Object{Key: "logs/old", Modified: at("2026-01-01 00:00")}
	replaced := at("2026-12-01 10:00")
	if l.expiresOlder(&old, replaced, 1, at("2026-12-31 00:00")) || l.expiresOlder(&old, replaced, 2, at("2026-12-02 10:00")) {
		t.Error("an older version expires too early")
	}
	if !l.expiresOlder(&old, replaced, 2, at("2026-12-03 00:00")) {
		t.Error("an older version does not expire")
	}
}
