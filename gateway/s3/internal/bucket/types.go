// Package bucket stores S3 buckets in a pool of a Zeph cluster. It knows nothing of HTTP.
//
// A bucket's index is the source of truth: an object version exists if and only if the index has an entry (a "row") for
// it. The entry references the Zeph objects that hold the data. Those objects are written before the entry is added and
// removed after it is deleted, so a crash can at worst leave unreferenced objects, which a sweep removes. The data
// of a small object is stored in the index itself.
package bucket

import (
	"errors"
	"time"
)

// Sentinel errors returned by this package.
var (
	ErrNoBucket      = errors.New("the bucket does not exist")
	ErrBucketExists  = errors.New("the bucket exists")
	ErrBusy          = errors.New("the bucket is being removed")
	ErrNotEmpty      = errors.New("the bucket is not empty")
	ErrNoKey         = errors.New("there is no object with this key")
	ErrNoVersion     = errors.New("there is no such version of the object")
	ErrMarker        = errors.New("the version is a delete marker")
	ErrNoUpload      = errors.New("there is no such upload")
	ErrCondition     = errors.New("a condition is not met")
	ErrPart          = errors.New("a part is missing, or differs from what was uploaded")
	ErrPartOrder     = errors.New("the parts are not in order")
	ErrPartTooSmall  = errors.New("a part that is not the last one is smaller than 5 MiB")
	ErrSourceChanged = errors.New("the object has changed since a part was copied from it")
	ErrTooLarge      = errors.New("the metadata of the object are too large")
	ErrBodyTooLong   = errors.New("the body is longer than announced")
	ErrLocked        = errors.New("the version is protected by a retention period or a legal hold")
	ErrKeyTooLong    = errors.New("the key has more than 1024 bytes")
)

// A bucket's versioning states. The state is empty if versioning was never enabled.
const (
	Enabled   = "Enabled"
	Suspended = "Suspended"
)

// Bucket is a bucket and its settings.
type Bucket struct {
	Name       string    `json:"name"`
	Owner      string    `json:"owner"` // the account that created the bucket
	Created    time.Time `json:"created"`
	Versioning string    `json:"versioning,omitempty"` // "", Enabled or Suspended
	Shards     int       `json:"shards"`
	// DataPool is the label of the pool that holds the data objects, or empty for the Store's own pool. Create sets it.
	// See DataPools.
	DataPool string `json:"data_pool,omitempty"`
	// Documents that the gateway stores for the bucket, by name: acl, policy, cors, tags, lifecycle, ….
	Settings map[string][]byte `json:"settings,omitempty"`
	// Guard is set by the Store to keep release 0.2 from parsing the record. See Store.Require.
	Guard string `json:"Created,omitempty"`

	stamp  string // digest of the catalogue entry that the bucket was read from; see space.checkStamp
	sealed bool   // see record.Sealed
}

// Object is the metadata of one object version.
type Object struct {
	Key string `json:"-"`
	// Version is the version ID. It is empty for the null version, which is the one stored while versioning is off.
	Version  string            `json:"version,omitempty"`
	Latest   bool              `json:"-"`                // whether this is the current version
	Marker   bool              `json:"marker,omitempty"` // whether this is a delete marker
	Size     int64             `json:"size"`
	ETag     string            `json:"etag,omitempty"` // without quotes
	Modified time.Time         `json:"modified"`       // orders the versions of a key; see also Written
	Owner    string            `json:"owner,omitempty"`
	Headers  map[string]string `json:"headers,omitempty"` // Content-Type, Cache-Control, …: returned with the object
	Meta     map[string]string `json:"meta,omitempty"`    // x-amz-meta-…, without that prefix
	Tags     map[string]string `json:"tags,omitempty"`    // S3 object tags
	// Checksums is keyed by S3's algorithm name, such as CRC32. The key Type holds COMPOSITE or FULL_OBJECT.
	Checksums map[string]string `json:"checksums,omitempty"`
	// Documents that the gateway stores for the version, by name: retention, legal hold, ….
	Extra  map[string][]byte `json:"extra,omitempty"`
	Parts  int               `json:"parts,omitempty"`  // number of parts; 0 unless it was a multipart upload
	Upload string            `json:"upload,omitempty"` // ID of the multipart upload
	// Data is the name of the Zeph object that holds the data or, for a multipart object, the part list. It is empty if
	// Size is 0 or the data is inline.
	Data string `json:"data,omitempty"`
	// Inline is the number of bytes of data that are stored in the index, or 0 if the data is not inline.
	Inline int    `json:"inline,omitempty"`
	body   []byte // the inline data; nil in a listing
	// MaxSize is an input to Put: an upper bound on the size of the body, or 0 if none is known. A bound lets Put
	// reserve less memory. A longer body fails with ErrBodyTooLong.
	MaxSize int64 `json:"-"`
	// Guard is set by the Store to keep release 0.2 from parsing the index entry. See Store.Require.
	Guard string `json:"Modified,omitempty"`
}

// Conditions are the preconditions of a write. The zero value imposes none.
type Conditions struct {
	IfMatch     string // the current version must have this ETag; "*" requires that one exists
	IfNoneMatch string // the current version must not have this ETag; "*" requires that none exists
}

// Upload is a multipart upload in progress.
type Upload struct {
	ID    string
	Begun time.Time
	Object
}

// Part is a part of a multipart upload.
type Part struct {
	Number    int               `json:"number"`
	Size      int64             `json:"size"`
	ETag      string            `json:"etag"`
	Modified  time.Time         `json:"modified"`
	Checksums map[string]string `json:"checksums,omitempty"`
	Data      string            `json:"data"` // the Zeph object with the data
	MaxSize   int64             `json:"-"`    // an input to PutPart; see Object.MaxSize

	// Source is set if the part was copied from the object that its upload will replace, and is that object's ETag.
	Source string `json:"source,omitempty"`
}

// ListOptions selects the range of a listing.
type ListOptions struct {
	Prefix    string
	Delimiter string
	After     string // list only keys and common prefixes that sort after this value
	AfterID   string // if set, resume among the entries for the key in After, following this version or upload ID
	Limit     int
}

// Page is one page of a listing, in key order.
type Page struct {
	Objects   []Object
	Prefixes  []string // common prefixes, up to the delimiter
	More      bool
	Next      string // ListOptions.After for the next page
	NextAfter string // ListOptions.AfterID for the next page
}
