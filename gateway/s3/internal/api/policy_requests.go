package api

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/text/textfile"
)

// noContent returns a response with the status 204.
func noContent() *response {
	return &response{MetaOpts: &controllers.MetaOptions{Status: http.StatusNoContent}}
}

// putPolicy sets a bucket's policy. Clients send the user's file unchanged, so it may have a byte-order mark or
// non-breaking spaces.
func (r *request) putPolicy() (*response, error) {
	return noContent(), r.backend.setPolicy(r.bucket, bytes.Clone(textfile.Decode(r.BodyRaw())))
}

// setPolicy validates and stores a bucket's policy.
func (p *permitted) setPolicy(name string, doc []byte) error {
	policy, err := authz.ParsePolicy(doc, name)
	if err != nil {
		return invalid("MalformedPolicy", "%v", err)
	}
	if missing, err := p.access.ResolveAccounts(policy.Accounts()); err != nil {
		return err
	} else if len(missing) > 0 {
		return invalid("MalformedPolicy", "%v", authz.ErrPrincipal)
	}
	if policy.Tests(authz.CreatesObject) { // release 0.3 cannot parse the policy, and would fail the bucket's requests
		gateways, err := bucket.Gateways(p.ctx, p.access.keys.pool)
		if err == nil && slices.ContainsFunc(gateways, func(g bucket.Gateway) bool { return g.Older }) {
			err = fmt.Errorf("use s3:ObjectCreationOperation: %w", bucket.ErrOlderGateway)
		}
		if err != nil {
			return apiError(err, subject{bucket: name})
		}
	}
	// Gateways of release 0.2 evaluate policies with versitygw. If they might interpret this policy differently,
	// require FeatureACLs, which locks those gateways out.
	if !policy.IsPlain() || auth.ValidatePolicyDocument(doc, name, p.access) != nil {
		if err := p.store.Require(p.ctx, bucket.FeatureACLs); err != nil {
			return apiError(err, subject{bucket: name})
		}
	}
	return p.change(name, func(e *bucket.Bucket) error {
		rules, err := aclRules(e)
		if err != nil {
			return err
		}
		if rules.Block.BlockPublicPolicy && policy.IsPublic() {
			return blocked("policies", "BlockPublicPolicy")
		}
		setSetting(e, settingPolicy, doc)
		setSetting(e, settingPolicySum, policySum(doc))
		return nil
	})
}

func (r *request) getPolicy() (*response, error) {
	doc, err := r.backend.get(r.bucket, settingPolicy, s3err.ErrNoSuchBucketPolicy)
	return &response{Data: doc}, err
}

func (r *request) deletePolicy() (*response, error) {
	return noContent(), r.backend.change(r.bucket, func(e *bucket.Bucket) error {
		removePolicy(e)
		return nil
	})
}

func removePolicy(e *bucket.Bucket) {
	setSetting(e, settingPolicy, nil)
	setSetting(e, settingPolicySum, nil)
}

func (r *request) getPolicyStatus() (*response, error) {
	rules, err := r.backend.rules.of(r.target)
	if err != nil {
		return nil, err
	}
	return &response{Data: struct {
		XMLName  xml.Name
		IsPublic bool
	}{xml.Name{Space: s3Namespace, Local: "PolicyStatus"}, rules.IsPublic()}}, nil
}

// blocked returns the error for a request that a setting of the public access block forbids.
func blocked(what, setting string) error {
	return forbidden("Public %s are prevented by the %s setting of the public access block.", what, setting)
}

const publicBlockElement = "PublicAccessBlockConfiguration"

var publicBlockSchema = schema{
	publicBlockElement: leaves("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"),
}

func (r *request) putPublicBlock() (*response, error) {
	var block authz.Block
	if xml.Unmarshal(r.BodyRaw(), &block) != nil {
		return nil, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	if block != (authz.Block{}) { // Lock out gateways of release 0.2, which would ignore the public access block.
		if err := r.backend.store.Require(r.backend.ctx, bucket.FeatureACLs); err != nil {
			return nil, apiError(err, r.subject())
		}
	}
	doc, _ := json.Marshal(block) // cannot fail: the value contains only bools
	return nil, r.backend.set(r.bucket, settingPublicBlock, doc)
}

func (r *request) getPublicBlock() (*response, error) {
	if r.target.Settings[settingPublicBlock] == nil {
		return nil, s3err.APIError{
			Code:           "NoSuchPublicAccessBlockConfiguration",
			Description:    "The public access block configuration was not found",
			HTTPStatusCode: http.StatusNotFound,
		}
	}
	rules, err := aclRules(r.target)
	if err != nil {
		return nil, err
	}
	return &response{Data: struct {
		XMLName xml.Name
		authz.Block
	}{xml.Name{Space: s3Namespace, Local: publicBlockElement}, rules.Block}}, nil
}

func (r *request) deletePublicBlock() (*response, error) {
	return noContent(), r.backend.set(r.bucket, settingPublicBlock, nil)
}
