package clienttest

import (
	"context"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"zeph/gateway/s3/s3test"
)

// TestEveryOperation calls each operation of the SDK version in go.mod, so operations added by a newer SDK are covered
// automatically. Operations that the docs do not list must fail with NotImplemented and change nothing.
func TestEveryOperation(t *testing.T) {
	s := start(t, s3test.OSDs(1))
	c := s3.New(s3.Options{
		BaseEndpoint: &s.url, Region: s.region, UsePathStyle: true, RetryMaxAttempts: 1,
		DisableS3ExpressSessionAuth: new(true),
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: s.accessKey, SecretAccessKey: s.secretKey}, nil
		}),
		APIOptions: []func(*middleware.Stack) error{func(stack *middleware.Stack) error {
			// Disable client-side validation, so that the test can omit required request bodies.
			_, _ = stack.Initialize.Remove("OperationInputValidation")
			return nil
		}},
	})
	const kept, empty, key, content = "every-kept", "every-empty", "key", "precious"
	for _, name := range []string{kept, empty} {
		if _, err := c.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name}); err != nil {
			t.Fatal(err)
		}
	}
	put := &s3.PutObjectInput{Bucket: new(kept), Key: new(key), Body: strings.NewReader(content)}
	if _, err := c.PutObject(t.Context(), put); err != nil {
		t.Fatal(err)
	}

	implemented, rejected := documentedOperations(t), 0
	for method, call := range reflect.ValueOf(c).Methods() {
		name := method.Name
		// Options is not an S3 operation, and WriteGetObjectResponse is sent to a different host.
		if name == "Options" || name == "WriteGetObjectResponse" {
			continue
		}
		if implemented[name] {
			if code := invoke(t, call, "every-missing", key); code == "NotImplemented" {
				t.Errorf("%s is documented, but not implemented", name)
			}
			continue
		}
		rejected++
		for _, bucket := range []string{kept, empty} {
			// PutBucketWebsite validates its request body first, so it may fail with a different error code.
			if code := invoke(t, call, bucket, key); code != "NotImplemented" && (name != "PutBucketWebsite" || code == "") {
				t.Errorf("%s: got %q, want NotImplemented", name, code)
			}
		}
	}
	if rejected < 40 {
		t.Errorf("found only %d operations that are not implemented", rejected)
	}

	out, err := c.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new(kept), Key: new(key)})
	if err != nil {
		t.Fatal(err)
	}
	defer out.Body.Close()
	if data, err := io.ReadAll(out.Body); string(data) != content {
		t.Errorf("the object has %q, %v", data, err)
	}
	if _, err := c.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: new(empty)}); err != nil {
		t.Errorf("the empty bucket was removed or filled: %v", err)
	}
}

// invoke calls an S3 client method, setting the input fields needed to build the request URL. It returns the S3 error
// code, or "" on success.
func invoke(t *testing.T, method reflect.Value, bucket, key string) string {
	in := reflect.New(method.Type().In(1).Elem())
	for name, value := range map[string]any{
		"Bucket": &bucket, "Key": &key, "CopySource": new(bucket + "/source"), "UploadId": new("x"), "PartNumber": new(int32(1)),
	} {
		if field := in.Elem().FieldByName(name); field.IsValid() {
			field.Set(reflect.ValueOf(value))
		}
	}
	err, _ := method.Call([]reflect.Value{reflect.ValueOf(t.Context()), in})[1].Interface().(error)
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		return e.ErrorCode()
	}
	if err != nil {
		t.Errorf("%s: %v", in.Type(), err)
	}
	return ""
}
