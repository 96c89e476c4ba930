package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/utils"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// BucketSpec describes a bucket to create at startup. It is written as NAME or NAME:POLICY, as in MinIO's container
// images.
type BucketSpec struct {
	Name   string
	Policy string // anonymous access policy; empty for no access
}

// publicActions are the actions that each policy of a BucketSpec grants to anonymous clients.
var publicActions = map[string][]auth.Action{
	"none":     nil,
	"download": {auth.GetObjectAction, auth.ListBucketAction},
	"upload":   {auth.PutObjectAction},
	"public":   {auth.GetObjectAction, auth.ListBucketAction, auth.PutObjectAction, auth.DeleteObjectAction},
}

// ParseBuckets parses a list of buckets, separated by commas or spaces, such as "photos,site:download".
func ParseBuckets(list string) ([]BucketSpec, error) {
	var all []BucketSpec
	for _, word := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' }) {
		b := BucketSpec{}
		b.Name, b.Policy, _ = strings.Cut(word, ":")
		if !utils.IsValidBucketName(b.Name) {
			return nil, fmt.Errorf("bucket %q: a name has 3 to 63 small letters, digits, dots and hyphens", b.Name)
		}
		if _, ok := publicActions[b.Policy]; !ok && b.Policy != "" {
			return nil, fmt.Errorf("bucket %s: unknown policy %q; expected none, download, upload or public", b.Name, b.Policy)
		}
		if slices.ContainsFunc(all, func(other BucketSpec) bool { return other.Name == b.Name && other != b }) {
			return nil, fmt.Errorf("bucket %s is listed with two policies", b.Name)
		}
		all = append(all, b)
	}
	return all, nil
}

// CreateBucket creates a bucket that belongs to the root user. An existing bucket is left unchanged.
func (s *Server) CreateBucket(ctx context.Context, b BucketSpec) error {
	n := bucket.Bucket{Name: b.Name, Owner: s.root}
	setSetting(&n, settingACL, encodeACL(authz.Private(s.root)))
	setSetting(&n, settingOwnership, []byte(types.ObjectOwnershipBucketOwnerEnforced))
	if len(publicActions[b.Policy]) > 0 { // the policy is part of the creation, so no crash can leave it out
		policy, err := publicPolicy(b)
		if err != nil {
			return err
		}
		setSetting(&n, settingPolicy, policy)
		setSetting(&n, settingPolicySum, policySum(policy))
	}
	for {
		switch err := s.backend.store.Create(ctx, n); {
		case errors.Is(err, bucket.ErrBucketExists):
			return s.reportPolicy(b)
		case !errors.Is(err, bucket.ErrBusy):
			return err
		}
	}
}

// reportPolicy logs a warning if an existing bucket does not have the policy that its BucketSpec asks for.
func (s *Server) reportPolicy(b BucketSpec) error {
	if b.Policy == "" {
		return nil
	}
	e, err := s.backend.bucket(b.Name)
	if err != nil {
		return fmt.Errorf("read bucket %s: %w", b.Name, err)
	}
	var want []byte
	if len(publicActions[b.Policy]) > 0 {
		if want, err = publicPolicy(b); err != nil {
			return err
		}
	}
	if !bytes.Equal(e.Settings[settingPolicy], pack(want)) {
		s.log.Warn("the bucket exists with another policy and keeps it; change it with aws s3api put-bucket-policy",
			"bucket", b.Name, "requested", b.Policy)
	}
	return nil
}

// publicPolicy returns the bucket policy for a BucketSpec.
func publicPolicy(b BucketSpec) ([]byte, error) {
	type statement struct {
		Effect, Principal string
		Action            []auth.Action
		Resource          string
	}
	var all []statement
	for _, action := range publicActions[b.Policy] {
		resource := auth.ResourceArnPrefix + b.Name
		if *action.IsObjectAction() {
			resource += "/*"
		}
		all = append(all, statement{"Allow", "*", []auth.Action{action}, resource})
	}
	return json.Marshal(map[string]any{"Version": "2012-10-17", "Statement": all})
}
