package s3daemon

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/backup/s3backup"
	"zeph/internal/disk/durable"
	"zeph/internal/run/daemon"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// backup holds the flags and the state of the subcommands of "backup". Their argument is the path of the files that
// s3backup lists, without the suffix.
type backup struct {
	cluster
	masterKeys       []string
	snap             string
	bind             []string
	corrupt          []string
	dropUnreferenced bool
	check            bool
	incomplete       bool

	mu      sync.Mutex
	stderr  io.Writer
	shown   time.Time // when the progress was last shown
	visited int
	failed  int
}

// keysFile is the content of s3backup.KeysFile.
type keysFile struct {
	Features []bucket.Feature `json:"features"`
	api.Secrets
}

func backupCommand() *cobra.Command {
	b := new(backup)
	group := &cobra.Command{Use: "backup", Short: "The steps that zeph backup runs", Hidden: true, RunE: daemon.OneOf}
	add := func(name string, run func(*cobra.Command, []string) error) *cobra.Command {
		cmd := &cobra.Command{Use: name + " PATH", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
			b.stderr, b.shown = cmd.ErrOrStderr(), time.Now()
			return run(cmd, args)
		}}
		b.flags(cmd.Flags())
		cmd.Flags().StringSliceVar(&b.masterKeys, "master-key", nil, "the operator's base64 `key`")
		useEnvironment(cmd)
		group.AddCommand(cmd)
		return cmd
	}
	add("save", b.withPool(b.existingPool, b.save)).Flags().StringVar(&b.snap, "snap", "", "the backup's snapshot")
	add("check-master-key", func(cmd *cobra.Command, args []string) error {
		_, _, err := b.unlock(cmd.Context(), args[0])
		return err
	})
	f := add("load", b.withPool(b.existingPool, b.load)).Flags()
	f.StringArrayVar(&b.bind, "bind", nil, "the restored data pool of a label, as `POOL/LABEL`")
	f.StringArrayVar(&b.corrupt, "corrupt", nil, "do without the file with this `suffix`")
	f.BoolVar(&b.incomplete, "incomplete", false, "the backup could not read all objects, so recreate missing index shards")
	f.BoolVar(&b.dropUnreferenced, "drop-unreferenced", false, "remove the data that no bucket references")
	add("load-access-keys", b.withPool(b.existingPool, func(cmd *cobra.Command, pool client.Pool, args []string) error {
		keys, _, err := b.unlock(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		return keys.StoreAccessKeys(cmd.Context(), pool, b.check)
	})).Flags().BoolVar(&b.check, "check", false, "change nothing, and fail if a key is missing")
	group.AddCommand(poolSteps()...)
	return group
}

// progress shows the number of entries that have been checked. The caller holds b.mu, or is the only goroutine.
func (b *backup) progress(checked int) {
	if time.Since(b.shown) >= progressEvery {
		b.shown = time.Now()
		fmt.Fprintf(b.stderr, "%d versions checked\n", checked)
	}
}

// count records the outcome for an entry, and names the entry if it has failed.
func (b *backup) count(ctx context.Context, e *bucket.Entry, err error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.visited++
	if err != nil && ctx.Err() == nil {
		b.failed++
		fmt.Fprintf(b.stderr, "%v: %v\n", e, err)
	}
	b.progress(b.visited)
	return ctx.Err()
}

var errDataMissing = errors.New("its data is missing")

func (b *backup) save(cmd *cobra.Command, pool client.Pool, args []string) error {
	ctx, path := cmd.Context(), args[0]
	var files [2]*os.File
	for i, suffix := range []string{s3backup.ChangesFile, s3backup.DataFile} {
		f, err := os.OpenFile(path+suffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		defer f.Close()
		files[i] = f
	}
	secrets, err := api.ReadSecrets(ctx, pool, func(error) {})
	if err != nil {
		return err
	}
	changes, decrypter, hasKeys := bufio.NewWriter(files[0]), api.NewDecrypter(pool, nil), len(secrets.Wrapped) == 0
	visit := func(ctx context.Context, e *bucket.Entry, lost bool) (err error) {
		if lost {
			err = errDataMissing
		} else if hasKeys {
			err = decrypter.Check(ctx, nil, e)
		}
		return b.count(ctx, e, err)
	}
	corrupt := func(err error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		fmt.Fprintln(b.stderr, err)
	}
	summary, err := bucket.SaveReadableChanges(ctx, pool, bucket.SaveOptions{
		Snap: b.snap, Changes: changes, Data: files[1], Visit: visit,
	}, corrupt)
	if err = cmp.Or(err, changes.Flush(), files[0].Sync(), files[1].Sync()); err != nil {
		return err
	}
	if b.failed > 0 {
		return fmt.Errorf("%s could not be restored, being unreadable in this cluster; delete them, or restore their data "+
			"pool from an earlier backup", units.CountText(b.failed, "version"))
	}
	// The saved versions are newer than the snapshot, so they may need newer keys and features.
	format, err := bucket.ReadFormat(ctx, pool)
	if err != nil {
		return err
	}
	if secrets, err = api.ReadSecrets(ctx, pool, func(err error) { fmt.Fprintln(b.stderr, "left out:", err) }); err != nil {
		return err
	}
	text, err := json.Marshal(keysFile{format.Used, *secrets})
	if err != nil {
		return err
	}
	err = durable.WriteFile(path+s3backup.KeysFile, text, 0o600)
	if err != nil && !errors.Is(err, durable.ErrNoDirSync) { // zeph syncs the same directory, and warns
		return err
	}
	summary.Withheld, summary.AccessKeys, summary.MasterKeys = api.CredentialObjects(), len(secrets.Access), secrets.MasterKeys()
	return json.NewEncoder(cmd.OutOrStdout()).Encode(summary)
}

// unlock reads the keys of a backup, and returns them with master keys that can decrypt them.
func (b *backup) unlock(ctx context.Context, path string) (*keysFile, []api.MasterKey, error) {
	masters, err := parseMasterKeys(b.masterKeys)
	if err != nil {
		return nil, nil, err
	}
	text, err := os.ReadFile(path + s3backup.KeysFile)
	if err != nil {
		return nil, nil, err
	}
	keys, dec := new(keysFile), json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(keys); err != nil {
		return nil, nil, fmt.Errorf("%s: %w; upgrade zeph-s3", path+s3backup.KeysFile, err)
	}
	if keys.CheckMasterKeys(ctx, masters) != nil {
		return nil, nil, fmt.Errorf("its encrypted objects need your master key, whose SHA-256 starts with %s, and which is "+
			"not in the backup; provide it with --master-key-file FILE", strings.Join(keys.MasterKeys(), " or "))
	}
	return keys, masters, nil
}

func (b *backup) load(cmd *cobra.Command, pool client.Pool, args []string) error {
	ctx, path := cmd.Context(), args[0]
	keys, masters, err := b.unlock(ctx, path)
	if err != nil {
		return err
	}
	for _, text := range b.bind {
		dataPool, label, _ := strings.Cut(text, "/") // the name of a pool has no slash
		if err := bucket.Bind(ctx, pool, label, dataPool, true); err != nil {
			return fmt.Errorf("data pool %s: %w", dataPool, err)
		}
	}
	if b.incomplete {
		if err := bucket.RecreateIndexes(ctx, pool); err != nil {
			return err
		}
	}
	var changes io.Reader = strings.NewReader("")
	var data io.ReaderAt
	for suffix, use := range map[string]func(*os.File){
		s3backup.ChangesFile: func(f *os.File) { changes = f }, s3backup.DataFile: func(f *os.File) { data = f },
	} {
		if slices.Contains(b.corrupt, suffix) {
			continue
		}
		f, err := os.Open(path + suffix)
		if err != nil {
			return err
		}
		defer f.Close()
		use(f)
	}
	if err := bucket.ApplyChanges(ctx, pool, keys.Features, changes, data); err != nil {
		return err
	}
	if err := keys.StoreManagedKeys(ctx, pool, masters); err != nil {
		return err
	}
	result, err := bucket.Restore(ctx, pool, bucket.RestoreOptions{
		DropUnreferenced: b.dropUnreferenced, Progress: func(r bucket.Restored) { b.progress(r.Versions) },
	})
	if err != nil {
		return err
	}
	for _, w := range result.Warnings {
		fmt.Fprintln(b.stderr, w)
	}
	named := map[bucket.MissingVersion]bool{}
	for _, m := range result.SomeMissing {
		named[m] = true
		fmt.Fprintf(b.stderr, "%s/%q %s: %v\n", m.Bucket, m.Key, m.Version+m.Upload, errDataMissing)
	}
	var out s3backup.Loaded
	if result.Missing > 0 {
		out.Losses = append(out.Losses, fmt.Sprintf("the data of %s is missing; to remove them from their buckets: zeph-s3 restore --pool %s "+
			"--keep-keys all --drop-missing", units.CountText(result.Missing, "version"), shell.Quote(pool.Name())))
	}
	decrypter := api.NewDecrypter(pool, masters)
	_, err = bucket.Walk(ctx, pool, func(ctx context.Context, s *bucket.Store, e *bucket.Entry) error {
		if named[bucket.MissingVersion{Bucket: e.Bucket, Key: e.Key, Version: e.Version, Upload: e.UploadID}] {
			return nil
		}
		return b.count(ctx, e, decrypter.Check(ctx, s, e))
	})
	if err != nil {
		return err
	}
	if b.failed > 0 {
		out.Losses = append(out.Losses, units.CountText(b.failed, "version")+" cannot be decrypted")
	}
	return json.NewEncoder(cmd.OutOrStdout()).Encode(out)
}
