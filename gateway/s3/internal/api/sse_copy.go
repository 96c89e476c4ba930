package api

import (
	"bytes"
	"context"
	"crypto/cipher"
	"encoding/json"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// AdoptCopiedKeys makes the encrypted objects in a copy of a pool readable. The monitors derive a master key for each
// pool, so it re-encrypts the managed keys that another pool's master key protects, if the client's caps let it fetch
// that key. It leaves all other managed keys as they are.
func AdoptCopiedKeys(ctx context.Context, pool client.Pool) error {
	return (&kms{pool: pool, poolKeys: NewKeys(pool).cipher}).adoptCopied(ctx)
}

func (k *kms) adoptCopied(ctx context.Context) error {
	all, err := k.entries(ctx)
	if err != nil {
		return err
	}
	originals := map[string]cipher.AEAD{} // by fingerprint; nil if no pool has that key
	for _, row := range all {
		var stored storedKey
		if json.Unmarshal(row.Value, &stored) != nil || stored.Operator {
			continue
		}
		if own, err := k.poolKeys.find(ctx, stored.Master); own != nil || refused(err) {
			continue
		} else if err != nil {
			return err
		}
		original, searched := originals[stored.Master]
		if !searched {
			if original, err = k.findOriginal(ctx, stored.Master); err != nil {
				return err
			}
			originals[stored.Master] = original
		}
		if original == nil {
			continue
		}
		key, err := original.Open(nil, nil, stored.Data, keyLabel(row.Key))
		if err != nil {
			continue // decrypt reports the corruption
		}
		err = changeRow(ctx, k.pool, kmsObject, row.Key, func(now []byte) ([]byte, error) {
			if !bytes.Equal(now, row.Value) {
				return now, nil
			}
			return json.Marshal(storedKey{wrapping: k.poolKeys.wrap(row.Key, key)})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// findOriginal returns the cipher for another pool's master key, or nil if no pool that the client can use has it.
func (k *kms) findOriginal(ctx context.Context, id string) (cipher.AEAD, error) {
	m, err := k.pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return nil, err
	}
	for p := range m.Pools() {
		if p.ID == k.pool.ID() || p.Type != osdmap.Replicated {
			continue
		}
		other, err := k.pool.Client().Pool(ctx, p.Name)
		if err == nil {
			_, err = other.Stat(ctx, kmsObject) // the monitors log each request for a key, so ask only where it may be
		}
		if err != nil {
			continue
		}
		if aead, _ := NewKeys(other).cipher.find(ctx, id); aead != nil {
			return aead, nil
		}
	}
	return nil, ctx.Err()
}
