package api

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

// settingEncryption is the bucket setting that holds the bucket's encryptionConfig as XML.
const settingEncryption = "encryption"

var encryptionSchema = schema{"ServerSideEncryptionConfiguration": {"Rule": {
	"ApplyServerSideEncryptionByDefault": leaves("SSEAlgorithm", "KMSMasterKeyID"),
	"BucketKeyEnabled":                   nil,
	"BlockedEncryptionTypes":             leaves("EncryptionType*"),
}}}

// encryptionConfig is a bucket's encryption configuration. GetBucketEncryption returns the values that were set and
// adds no others, because Terraform would report those as drift.
type encryptionConfig struct {
	XMLName xml.Name `xml:"ServerSideEncryptionConfiguration"`
	Rule    encryptionRule
}

type encryptionRule struct {
	Default *struct {
		SSEAlgorithm   string
		KMSMasterKeyID string `xml:",omitempty"`
	} `xml:"ApplyServerSideEncryptionByDefault"`
	BucketKeyEnabled bool
	Blocked          *struct{ EncryptionType []string } `xml:"BlockedEncryptionTypes"`
}

// check validates a new rule. As on AWS, it does not check that the KMS key exists.
func (rule *encryptionRule) check() error {
	if rule.Blocked != nil {
		for _, kind := range rule.Blocked.EncryptionType {
			if (kind != modeCustomer && kind != "NONE") || kind != rule.Blocked.EncryptionType[0] {
				return invalid("MalformedXML", "<EncryptionType> must be either %s or NONE.", modeCustomer)
			}
		}
	}
	switch d := rule.Default; {
	case d == nil && rule.Blocked == nil:
		return invalid("MalformedXML", "<Rule> needs <ApplyServerSideEncryptionByDefault> or <BlockedEncryptionTypes>.")
	case d == nil:
	case d.SSEAlgorithm == modeDSSE:
		return notImplemented("Dual-layer encryption (%s) is not implemented. Use %s.", modeDSSE, modeKMS)
	case d.SSEAlgorithm != modeS3 && d.SSEAlgorithm != modeKMS:
		return invalid("MalformedXML", "<SSEAlgorithm> must be %s or %s.", modeS3, modeKMS)
	case d.SSEAlgorithm == modeS3 && d.KMSMasterKeyID != "":
		return invalidArgument("<KMSMasterKeyID> requires the algorithm %s.", modeKMS)
	}
	return nil
}

// apply returns the encryption for a new object in a bucket with this rule. The receiver is nil if the bucket has no
// rule.
func (rule *encryptionRule) apply(s sseRequest) (encryption, error) {
	rule = cmp.Or(rule, &encryptionRule{})
	if s.Mode == modeCustomer && rule.Blocked != nil && slices.Contains(rule.Blocked.EncryptionType, modeCustomer) {
		return encryption{}, s3err.APIError{
			Code: "AccessDenied", Description: "The bucket's encryption configuration blocks uploads that use SSE-C.",
			HTTPStatusCode: http.StatusForbidden,
		}
	}
	e := s.encryption
	if e.Mode == "" && rule.Default != nil {
		e.Mode, e.KeyID = rule.Default.SSEAlgorithm, rule.Default.KMSMasterKeyID
	}
	if e.Mode != modeKMS {
		return encryption{Mode: e.Mode}, nil
	}
	e.KeyID = cmp.Or(e.KeyID, "alias/"+defaultKMSKey)
	if !s.hasBucketKey {
		e.BucketKey = rule.BucketKeyEnabled
	}
	return e, nil
}

// mayReencrypt reports whether a copy request can change an object's encryption, which is a valid reason to copy an
// object onto itself.
func mayReencrypt(ctx context.Context, e *bucket.Bucket) bool {
	return header(ctx, sseHeader) != "" || header(ctx, customerPrefix+"key") != "" ||
		header(ctx, sourcePrefix+"key") != "" || e.Settings[settingEncryption] != nil
}

// encryptionRule returns a bucket's encryption rule, or nil if it has none.
func (b *s3Backend) encryptionRule(name string) (*encryptionRule, error) {
	e, err := b.bucket(name)
	if err != nil || e.Settings[settingEncryption] == nil {
		return nil, err
	}
	var config encryptionConfig
	doc, err := unpack(e.Settings[settingEncryption])
	if err == nil {
		err = xml.Unmarshal(doc, &config)
	}
	if err != nil {
		return nil, fmt.Errorf("bucket %s: read its encryption configuration: %w", name, err)
	}
	return &config.Rule, nil
}

func (r *request) putEncryption() (*response, error) {
	var config encryptionConfig
	if xml.Unmarshal(r.BodyRaw(), &config) != nil {
		return nil, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	if err := config.Rule.check(); err != nil {
		return nil, err
	}
	// Accept the rule only if every gateway can honor it, which requires a master key and
	// bucket.FeatureEncryptedObjects.
	if _, err := r.backend.prepareEncryption(encryption{Mode: modeS3}, nil); err != nil {
		return nil, r.backend.keyError(err, r.subject())
	}
	doc, err := xml.Marshal(config)
	if err != nil {
		return nil, fmt.Errorf("bucket %s: encode its encryption configuration: %w", r.bucket, err)
	}
	return nil, r.backend.set(r.bucket, settingEncryption, doc)
}

func (r *request) getEncryption() (*response, error) {
	rule, err := r.backend.encryptionRule(r.bucket)
	if err != nil {
		return nil, err
	}
	if rule == nil {
		return nil, s3err.APIError{
			Code:           "ServerSideEncryptionConfigurationNotFoundError",
			Description:    "The server side encryption configuration was not found",
			HTTPStatusCode: http.StatusNotFound,
		}
	}
	return &response{Data: encryptionConfig{Rule: *rule}}, nil
}

func (r *request) deleteEncryption() (*response, error) {
	return noContent(), r.backend.set(r.bucket, settingEncryption, nil)
}
