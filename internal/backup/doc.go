// Package backup creates, verifies, prunes and restores generations: directories with everything that a new cluster
// needs. docs/reference/backup-format.md specifies them, and docs/design/operations.md has the reasons.
//
//	DIR/2026-03-01T020000Z/            a published generation, which has been verified
//	DIR/2026-03-02T020000Z.partial/    one that is being written or removed
//
// A manifest is the first file of a generation to be written and the last to be removed. It is the record that entitles
// a later run to remove a partial directory, or a snapshot that a killed run has left.
//
//	generation.go   the manifest, and listing a directory
//	order.go        which generation is the newest
//	create.go       writes a generation
//	omit.go         the pools that it leaves out
//	unsaved.go      the objects that it leaves out
//	verify.go       checks one
//	prune.go        selects the generations that --keep removes
//	copies.go       the pools that were restored beside their originals, and may therefore go
//	remove.go       removes generations and leftovers
//	lock.go         keeps a second run out of a directory
//	cache.go        makes verification read the disk
//	plan.go         decides what a restore may do, before it changes anything
//	preflight.go    checks that the cluster and the files allow that
//	restore.go      executes that plan
//	buckets.go      its steps for S3 pools
//	credentials.go  its steps for users and access keys
//	abandon.go      gives up a restore
//	pools.go        reads and applies the settings of pools
//	users.go        reads users
//	report.go       progress, failures and monitor commands
//	gateway.go      runs zeph-s3 for all that depends on how buckets are stored
package backup
