package bucket

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"zeph/gateway/s3/internal/clock"
)

// The documents that the Store interprets in order to enforce object lock. Their names are persisted.
const (
	// SettingLock is the entry of Bucket.Settings that holds the lock configuration as JSON, such as
	// {"Enabled":true,"DefaultRetention":{"Mode":"GOVERNANCE","Days":30}}.
	SettingLock = "lock"
	// ExtraRetention is the entry of Object.Extra that holds a version's retention as JSON, such as
	// {"Mode":"COMPLIANCE","RetainUntilDate":"2040-01-01T00:00:00Z"}.
	ExtraRetention = "retention"
	// ExtraHold is the entry of Object.Extra that holds 1 during a legal hold, and 0 once the hold is released.
	ExtraHold = "hold"

	// extraDefaulted marks an upload whose retention is the bucket's default, which Complete applies afresh. The upload
	// needs a retention in the meantime because an older gateway may complete it.
	extraDefaulted = "default-retention"
)

type retention struct {
	Mode            string
	RetainUntilDate time.Time
}

// Locked reports whether a legal hold or a retention period forbids removing the version. bypass overrides retention
// in governance mode. A retention that cannot be parsed counts as a lock.
func (o *Object) Locked(now time.Time, bypass bool) bool {
	if string(o.Extra[ExtraHold]) == "1" {
		return true
	}
	doc, ok := o.Extra[ExtraRetention]
	if !ok {
		return false
	}
	var r retention
	if json.Unmarshal(doc, &r) != nil {
		return true
	}
	bypassed := bypass && r.Mode == "GOVERNANCE"
	return now.Before(r.RetainUntilDate) && !bypassed
}

// CheckUnlocked returns ErrLocked unless a version may be removed by both the gateway's clock and the cluster's time.
// It returns another error if that depends on a time that the monitors have not confirmed.
func (s *Store) CheckUnlocked(o *Object, bypass bool) error {
	if everLocked := o.Locked(time.Time{}, bypass); !everLocked {
		return nil
	}
	now, err := s.Times().Passed()
	if o.Locked(now, bypass) {
		return ErrLocked
	}
	if err != nil {
		return fmt.Errorf("tell whether the retention has expired: %w", err)
	}
	return nil
}

// retainByDefault gives a new version or upload the bucket's default retention, unless it has a retention of its own.
// It replaces o.Extra instead of modifying it.
func (b *Bucket) retainByDefault(o *Object, now clock.Times) error {
	if o.Extra[extraDefaulted] != nil {
		o.Extra = withoutExtra(o.Extra, extraDefaulted, ExtraRetention)
	}
	doc := b.Settings[SettingLock]
	if doc == nil || o.Extra[ExtraRetention] != nil {
		return nil
	}
	var config struct {
		Enabled          bool
		DefaultRetention *struct {
			Mode        string
			Days, Years int
		}
	}
	if err := json.Unmarshal(doc, &config); err != nil {
		return fmt.Errorf("bucket %s: read its object lock: %w", b.Name, err)
	}
	d := config.DefaultRetention
	if !config.Enabled || d == nil {
		return nil
	}
	from, err := now.RetainFrom()
	if err != nil {
		return fmt.Errorf("apply the default retention of the bucket %s: %w", b.Name, err)
	}
	doc, err = json.Marshal(retention{d.Mode, from.AddDate(d.Years, 0, d.Days)})
	if err != nil {
		return fmt.Errorf("bucket %s: apply its default retention: %w", b.Name, err)
	}
	extra := map[string][]byte{ExtraRetention: doc, extraDefaulted: {'1'}}
	maps.Copy(extra, o.Extra)
	o.Extra = extra
	return nil
}

// withoutExtra returns a copy of an Object.Extra map without the named entries.
func withoutExtra(extra map[string][]byte, names ...string) map[string][]byte {
	extra = maps.Clone(extra)
	for _, name := range names {
		delete(extra, name)
	}
	return extra
}
