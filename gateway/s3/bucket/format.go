package bucket

import (
	"context"
	"errors"
	"fmt"

	"zeph/pkg/client"
)

// The pool's format version. It is stored as an xattr of runsObject, so that a gateway can refuse to start on a pool
// whose format is newer than it supports.
const (
	attrFormat      = "s3.format"
	format          = "1"
	formatEncrypted = "1+encrypted-keys" // secret keys may be encrypted; buckets are as in format 1
)

// ErrOlderGateway is returned by EnableKeyEncryption while a gateway that cannot decrypt secret keys may be running.
var ErrOlderGateway = errors.New("a gateway of an older release is running, or stopped less than 3 minutes ago")

// readFormat returns a pool's format, or "" for a new pool. It returns an error if the format is from a newer release.
func readFormat(ctx context.Context, pool client.Pool) (string, error) {
	has, err := pool.GetXattr(ctx, runsObject, attrFormat)
	switch {
	case errors.Is(err, client.ErrNotFound):
		return "", nil
	case err == nil && string(has) != format && string(has) != formatEncrypted:
		return "", fmt.Errorf("the buckets in the pool %s have the format %q, and this gateway knows %q and %q: "+
			"use a newer release of zeph-s3", pool.Name(), has, format, formatEncrypted)
	}
	return string(has), err
}

// checkFormat returns an error if the pool's format is from a newer release. If the pool is new, checkFormat records
// the current format in it.
func checkFormat(ctx context.Context, pool client.Pool) error {
	if has, err := readFormat(ctx, pool); has != "" || err != nil {
		return err
	}
	return pool.SetXattr(ctx, runsObject, attrFormat, []byte(format))
}

// KeyEncryptionEnabled reports whether EnableKeyEncryption has succeeded for a pool.
func KeyEncryptionEnabled(ctx context.Context, pool client.Pool) (bool, error) {
	has, err := readFormat(ctx, pool)
	return has == formatEncrypted, err
}

// EnableKeyEncryption permanently marks a pool so that gateways which cannot decrypt secret keys fail to start. It
// returns ErrOlderGateway and changes nothing if such a gateway is registered.
func EnableKeyEncryption(ctx context.Context, pool client.Pool) error {
	for {
		w := new(client.Write)
		switch info, err := pool.Stat(ctx, runsObject); {
		case errors.Is(err, client.ErrNotFound):
			w.Absent()
		case err != nil:
			return err
		default:
			w.IsVersion(info.Version) // makes the write fail if another gateway registers in the meantime
		}
		if enabled, err := KeyEncryptionEnabled(ctx, pool); enabled || err != nil {
			return err
		}
		runs, err := readRuns(ctx, pool)
		if err != nil {
			return err
		}
		for _, r := range runs {
			if !r.Decrypts && !r.Ended && !r.Dead {
				return ErrOlderGateway
			}
		}
		_, err = pool.Apply(ctx, runsObject, w.SetXattr(attrFormat, []byte(formatEncrypted)))
		if !errors.Is(err, client.ErrMismatch) && !errors.Is(err, client.ErrExists) {
			return err
		}
	}
}
