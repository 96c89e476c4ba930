package bucket

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"zeph/pkg/client"
)

// testFormat enables a feature in a pool shared with a release 0.2 gateway, and checks that such a gateway is then
// locked out.
func testFormat(t *testing.T, pool client.Pool) {
	ctx := t.Context()
	s, err := Open(ctx, Config{Pool: pool})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	register := func(entry string) {
		want(t, "register", pool.SetOmap(ctx, runsObject, map[string][]byte{rowRun + "older": []byte(entry)}), nil)
	}
	wantFormat := func(text string) {
		t.Helper()
		if got, err := pool.GetXattr(ctx, runsObject, attrFormat); string(got) != text {
			t.Errorf("the format is %q, %v; want %q", got, err, text)
		}
	}
	// parseOld parses the bucket's record and an object's entry in the way that release 0.2 does.
	parseOld := func(key string) (record, entry error) {
		var old struct {
			Created  time.Time `json:"created"`
			Modified time.Time `json:"modified"`
		}
		b, err := s.space(ctx, "b")
		want(t, "open the bucket", err, nil)
		value, err := pool.GetOmap(ctx, catalogueObject, "b")
		want(t, "read the record", err, nil)
		record = json.Unmarshal(value, &old)
		value, err = b.index.Get(ctx, kindCurrent, key, "")
		want(t, "read the entry", err, nil)
		return record, json.Unmarshal(value, &old)
	}

	register(`{"last":"2026-01-02T03:04:05Z"}`)
	want(t, "enable beside an older gateway", s.Require(ctx, FeatureEncryptedObjects), ErrOlderGateway)
	want(t, "create", s.Create(ctx, Bucket{Name: "b"}), nil)
	if o := put(t, s, "before", "data"); o.Inline != 0 {
		t.Error("an object was stored inline beside an older gateway")
	}
	wantFormat("1")
	if record, entry := parseOld("before"); record != nil || entry != nil {
		t.Errorf("release 0.2 fails before any feature is enabled: %v, %v", record, entry)
	}

	register(`{"last":"2026-01-02T03:04:05Z","dead":true}`)
	want(t, "enable", s.Require(ctx, FeatureEncryptedObjects), nil)
	want(t, "enable another feature", s.Require(ctx, FeatureACLs), nil)
	wantFormat("1+acls+encrypted-objects")
	s.retryInline.Store(nil)
	put(t, s, "after", "data")
	wantFormat("1+acls+encrypted-objects+inline")
	want(t, "change", s.Change(ctx, "b", func(*Bucket) error { return nil }), nil)
	record, entry := parseOld("after")
	for _, err := range []error{record, entry} {
		if err == nil || !strings.Contains(err.Error(), "newer zeph-s3") {
			t.Errorf("release 0.2 parses a guarded entry with the result %v", err)
		}
	}
	if got := get(t, s, "before", "") + get(t, s, "after", ""); got != "datadata" {
		t.Errorf("the objects contain %q", got)
	}

	want(t, "set a newer format", pool.SetXattr(ctx, runsObject, attrFormat, []byte("1+acls+future")), nil)
	if _, err := Open(ctx, Config{Pool: pool}); err == nil || !strings.Contains(err.Error(), "newer release") {
		t.Errorf("opening a pool with an unknown feature returned %v", err)
	}
}

// testExistingPool checks that a pool of an older release gets an optional feature only when the operator asks.
func testExistingPool(t *testing.T, pool client.Pool) {
	ctx := t.Context()
	want(t, "set the format", pool.SetXattr(ctx, runsObject, attrFormat, []byte("1")), nil)
	s, err := Open(ctx, Config{Pool: pool})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	want(t, "create", s.Create(ctx, Bucket{Name: "b"}), nil)
	o := put(t, s, "a", "small")
	if text, err := pool.GetXattr(ctx, runsObject, attrFormat); string(text) != "1" || o.Inline != 0 || o.Guard != "" {
		t.Errorf("a small put stored %+v, and left the format %q, %v", o, text, err)
	}
	want(t, "enable a feature that a request needs", s.Require(ctx, FeatureACLs), nil)
	s.retryInline.Store(nil)
	if put(t, s, "a", "small").Inline != 0 {
		t.Error("another feature enabled inline objects")
	}
	want(t, "enable", Enable(ctx, pool, FeatureInline), nil)
	s.retryInline.Store(nil)
	if put(t, s, "a", "small").Inline == 0 {
		t.Error("the running gateway does not use the feature")
	}
}
