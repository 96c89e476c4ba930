package api

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/gateway/s3/internal/bucket"
)

// extraEncryption is the Object.Extra key that holds an encrypted object's envelope as JSON.
const extraEncryption = "encryption"

// envelope holds the encrypted key of an object or an upload.
type envelope struct {
	encryption
	Managed string `json:"managed,omitempty"` // fingerprint of the managed key; empty with SSE-C
	Salt    []byte `json:"salt"`
	Sealed  []byte `json:"sealed"` // the object's key: nonce, ciphertext and tag
}

// derive deterministically derives a key from a secret and a formatted label that names the key's purpose.
func derive(secret []byte, format string, args ...any) []byte {
	mac := hmac.New(sha256.New, secret)
	fmt.Fprintf(mac, format, args...)
	return mac.Sum(nil)
}

// sealingKey derives, from a managed key or an SSE-C key, the key that encrypts the object's key. The salt prevents GCM
// nonce exhaustion however many objects there are, and the other inputs bind the envelope to this object.
func (e *envelope) sealingKey(parent []byte, of subject) []byte {
	return derive(parent, "object key %x %s %x %x %x", e.Salt, e.Mode, e.Context, of.bucket, of.key)
}

// objectKey is the key of an encrypted object or upload. A nil *objectKey stands for no encryption, and is valid for
// all methods.
type objectKey struct {
	encryption
	secret      []byte // nil for SSE-C if the request was allowed to omit the key and did; see uploadKey
	customerMD5 string // MD5 of the request's SSE-C key, for the response
}

// newKey chooses the encryption of a new object or upload from the request and the bucket's default, using the fallback
// mode if neither specifies one. It generates the object's key and adds the envelope to o.Extra.
func (b *s3Backend) newKey(ctx context.Context, of subject, o *bucket.Object, fallback string) (*objectKey, error) {
	s, err := parseEncryption(ctx)
	if err != nil {
		return nil, err
	}
	rule, err := b.encryptionRule(of.bucket)
	if err != nil {
		return nil, err
	}
	e := envelope{}
	e.encryption, err = rule.apply(s)
	if e.Mode = cmp.Or(e.Mode, fallback); err != nil || e.Mode == "" {
		return nil, err
	}
	if err := checkKMSCaller(ctx, e.encryption); err != nil {
		return nil, err
	}
	optional := e.Mode == modeS3 && b.mayFallBack(ctx, of)
	plain := optional && b.kms.isPaused()
	var parent []byte
	if !plain {
		parent, err = b.prepareEncryption(e.encryption, s.customer)
		if plain = optional && unavailable(err); plain {
			b.kms.pause(err)
		}
	}
	if plain {
		if requestOf(ctx).op.name == "CreateMultipartUpload" {
			o.Extra = with(o.Extra, extraPlaintext, []byte(modeS3))
		}
		return nil, nil
	}
	if err != nil {
		return nil, b.keyError(err, of)
	}
	k := &objectKey{encryption: e.encryption, secret: randomKey()}
	if e.Mode == modeCustomer {
		k.customerMD5 = keyMD5(parent)
	} else {
		e.Managed = fingerprint(parent)
	}
	e.Salt = randomKey()
	e.Sealed = newGCM(e.sealingKey(parent, of)).Seal(nil, nil, k.secret, nil)
	doc, err := json.Marshal(e)
	o.Extra = with(o.Extra, extraEncryption, doc)
	return k, err
}

// prepareEncryption returns the key that will encrypt a new object's key. It also adds FeatureEncryptedObjects to the
// pool's format, which locks out older gateways.
func (b *s3Backend) prepareEncryption(e encryption, customer []byte) (parent []byte, err error) {
	parent = customer
	if name := e.keyName(); name != "" {
		parent, err = b.kms.key(b.ctx, name, name == sseS3Key || name == defaultKMSKey)
	}
	if err == nil && parent == nil {
		err = invalid("KMS.NotFoundException",
			"Invalid keyId %s. Start the gateway with --kms-key NAME to create a key.", e.KeyID)
	}
	if err != nil {
		return nil, err
	}
	return parent, b.store.Require(b.ctx, bucket.FeatureEncryptedObjects)
}

// keyError converts an error from the kms or from prepareEncryption to an S3 error.
func (b *s3Backend) keyError(err error, of subject) error {
	switch {
	case errors.Is(err, errNoMasterKey):
		return notImplemented("Server-side encryption is not available, because %v. Nothing was changed.", err)
	case errors.Is(err, errKeyLost):
		return b.kms.unreadable(of, err)
	}
	return apiError(err, of)
}

// checkKMSCaller rejects an anonymous request that would use a KMS key. As on AWS, making a bucket public does not
// expose the objects that are encrypted with such a key.
func checkKMSCaller(ctx context.Context, e encryption) error {
	if r := requestOf(ctx); r != nil && e.Mode == modeKMS && r.anonymous() {
		return invalidArgument("Requests for objects that are encrypted with a KMS key must be signed.")
	}
	return nil
}

// unlock returns the key of a stored object and decrypts o.Checksums. The prefix argument selects which set of SSE-C
// headers to read: customerPrefix or sourcePrefix.
func (b *s3Backend) unlock(ctx context.Context, of subject, o *bucket.Object, prefix string) (*objectKey, error) {
	customer, err := parseCustomerKey(ctx, prefix)
	if err != nil {
		return nil, err
	}
	k, err := b.openEnvelope(ctx, of, o, customer, true)
	if err == nil {
		o.Checksums, err = b.openChecksums(of, k, o.Checksums)
	}
	return k, err
}

// uploadKey returns the key of an upload. Unless needed is set, the request may omit an SSE-C key.
func (b *s3Backend) uploadKey(ctx context.Context, of subject, u *bucket.Object, needed bool) (*objectKey, error) {
	s, err := parseEncryption(ctx)
	if err != nil {
		return nil, err
	}
	k, err := b.openEnvelope(ctx, of, u, s.customer, needed)
	switch {
	case err != nil:
		return nil, err
	case !s.agrees(cmp.Or(k, &objectKey{}).encryption):
		return nil, invalid("InvalidRequest", "The encryption parameters differ from those of CreateMultipartUpload.")
	case k == nil:
		return nil, b.checkPlainUpload(ctx, of, u, s)
	}
	return k, nil
}

// openEnvelope decrypts the key of an object or upload. customer is the request's SSE-C key, or nil.
func (b *s3Backend) openEnvelope(
	ctx context.Context, of subject, o *bucket.Object, customer []byte, needed bool,
) (*objectKey, error) {
	var e envelope
	if doc, ok := o.Extra[extraEncryption]; ok && (json.Unmarshal(doc, &e) != nil || e.Mode == "") {
		return nil, b.kms.unreadable(of, errCorruptEntry)
	}
	k, parent, err := &objectKey{encryption: e.encryption}, customer, checkKMSCaller(ctx, e.encryption)
	switch {
	case err != nil:
		return nil, err
	case e.Mode != modeCustomer && customer != nil:
		return nil, invalid("InvalidRequest", "The encryption parameters are not applicable to this object.")
	case e.Mode == "":
		return nil, nil
	case e.Mode != modeCustomer:
		if parent, err = b.kms.key(b.ctx, e.keyName(), false); err != nil {
			return nil, b.keyError(err, of)
		}
		if fingerprint(parent) != e.Managed {
			return nil, b.kms.unreadable(of, fmt.Errorf(
				"encryption key %s was removed; restore the object %s from a backup", e.keyName(), kmsObject))
		}
	case customer != nil:
		k.customerMD5 = keyMD5(customer)
	case needed:
		return nil, invalid("InvalidRequest", "The object is encrypted with a customer-provided key (SSE-C). "+
			"The request must provide that key.")
	default:
		return k, nil
	}
	switch k.secret, err = newGCM(e.sealingKey(parent, of)).Open(nil, nil, e.Sealed, nil); {
	case err != nil && e.Mode == modeCustomer:
		return nil, invalidArgument("The provided encryption key is not the one that the object is encrypted with.")
	case err != nil:
		return nil, b.kms.unreadable(of, errCorruptEntry)
	}
	return k, nil
}

var errCorruptEntry = errors.New("the object's index entry is corrupt or was modified")

// locked reports whether the object is encrypted with an SSE-C key that the request did not provide.
func (k *objectKey) locked() bool { return k != nil && k.secret == nil }

// sameAs reports whether two objects are encrypted in the same way, or are both unencrypted.
func (k *objectKey) sameAs(other *objectKey) bool {
	if k == nil || other == nil {
		return k == other
	}
	return k.encryption == other.encryption && k.customerMD5 == other.customerMD5
}

// sealChecksums encrypts the checksum of an object or part for storage, because the checksum of a short plaintext
// reveals it. The name of the algorithm and the checksum type stay readable for listings.
func (k *objectKey) sealChecksums(sums map[string]string) map[string]string {
	algorithm := algorithmOf(sums)
	if k == nil || algorithm == "" {
		return sums
	}
	sealed := newGCM(derive(k.secret, "checksum")).Seal(nil, nil, []byte(sums[algorithm]), nil)
	return with(sums, algorithm, base64.StdEncoding.EncodeToString(sealed))
}

// openChecksums reverses sealChecksums. It returns no checksums if k is locked.
func (b *s3Backend) openChecksums(of subject, k *objectKey, sums map[string]string) (map[string]string, error) {
	algorithm := algorithmOf(sums)
	if k == nil || algorithm == "" {
		return sums, nil
	}
	if k.locked() {
		return nil, nil
	}
	sum, err := base64.StdEncoding.DecodeString(sums[algorithm])
	if err == nil {
		sum, err = newGCM(derive(k.secret, "checksum")).Open(nil, nil, sum, nil)
	}
	if err != nil {
		return nil, b.kms.unreadable(of, errCorruptEntry)
	}
	return with(sums, algorithm, string(sum)), nil
}

// openParts returns a copy of parts in which the checksums are decrypted.
func (b *s3Backend) openParts(of subject, k *objectKey, parts []bucket.Part) (opened []bucket.Part, err error) {
	for _, p := range parts {
		if p.Checksums, err = b.openChecksums(of, k, p.Checksums); err != nil {
			return nil, err
		}
		opened = append(opened, p)
	}
	return opened, nil
}

// keepEnvelope returns the replacement Extra map with the old encryption envelope carried over. It is used when an
// object's metadata is replaced but its data is not rewritten.
func keepEnvelope(replacement, old map[string][]byte) map[string][]byte {
	if doc, ok := old[extraEncryption]; ok {
		return with(replacement, extraEncryption, doc)
	}
	return replacement
}
