// Package s3backup is the contract between "zeph backup" and the subcommands of "zeph-s3 backup", which it runs. Only
// the gateway knows how buckets are stored, and only zeph knows how a generation is.
package s3backup

import (
	"errors"

	"zeph/pkg/osdmap"
)

// A pool holds buckets if its object Object has the attribute AttrFormat.
const (
	Object     = "runs"
	AttrFormat = "s3.format"
	// AttrRestored has the id of the generation that was completely restored, and the ids of the pools that it filled.
	AttrRestored = "s3.restored"
	// AttrImported has a generation's id and the pool's own, once a restore has shown that the buckets are the
	// generation's. From then on they may differ from the archive, because the restore adapts them.
	AttrImported = "s3.imported"
)

// The other objects of the default namespace, which are all that a gateway stores until it has a bucket.
const (
	Catalog        = "buckets" // its omap has an entry for each bucket
	AccessKeys     = "keys"
	EncryptionKeys = "kms"
)

// The suffixes of the files that "zeph-s3 backup save" writes.
const (
	KeysFile    = ".s3-keys.json"     // encryption keys and access keys
	ChangesFile = ".s3-changes.jsonl" // the versions and uploads whose data was removed during the backup
	DataFile    = ".s3-data"          // the data of the versions that replaced them
)

// ErrRunning means that a gateway may be serving a pool.
var ErrRunning = errors.New("a gateway is running, or crashed less than 3 minutes ago")

// Failure is the output of a subcommand that has failed for a reason that zeph acts on. The message goes to stderr.
type Failure struct {
	Running bool `json:"running"` // the error is ErrRunning
}

// Counted is the output of "zeph-s3 backup count", which counts as Summary does.
type Counted struct {
	Buckets  int `json:"buckets"`
	Versions int `json:"versions"`
}

// Loaded is the output of "zeph-s3 backup load".
type Loaded struct {
	Losses []string `json:"losses,omitempty"` // what could not be restored, although the rest was
}

// Summary is the output of "zeph-s3 backup save".
type Summary struct {
	DataPools map[string]osdmap.PoolID `json:"data_pools"` // by the label under which buckets refer to them
	// Borrowed lists the labels whose pools belong to the original of these buckets, which are then a copy.
	Borrowed []string `json:"borrowed,omitempty"`
	// Withheld lists the objects of the default namespace that hold credentials, and must not be imported.
	Withheld []string `json:"withheld"`

	Buckets    int `json:"buckets"`
	Versions   int `json:"versions"` // excludes delete markers and uploads
	AccessKeys int `json:"access_keys"`

	Overwritten int `json:"overwritten"` // keys that restore to a later version than the snapshot's
	Deleted     int `json:"deleted"`     // versions and uploads that were removed during the backup, and are not in it

	// MasterKeys has the fingerprints of the operator's master keys, one of which a restore needs. It is empty if the
	// monitors provide the master key.
	MasterKeys []string `json:"master_keys,omitempty"`
}
