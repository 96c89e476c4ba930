package api_test

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"zeph/gateway/s3/s3test"
	"zeph/internal/test/testenv"
)

// boto3 presigns with Signature Version 2 by default.
func TestOldPresigned(t *testing.T) {
	s := s3test.Start(t, s3test.OSDs(1))
	connect := func(secret string) *minio.Client {
		c, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV2(s.AccessKey, secret, ""), Region: "us-east-1"})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	admin, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	permitted(t, "create", admin.MakeBucket(t.Context(), "photos", minio.MakeBucketOptions{}))
	const key = "März/ä b+c&d=%.txt"
	send := func(method string, u *url.URL, body string) (int, string) {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), method, u.String(), strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, answer.Header.Get("Content-Disposition") + string(text)
	}
	presign := func(secret, method string, parameters url.Values) *url.URL {
		t.Helper()
		u, err := connect(secret).Presign(t.Context(), method, "photos", key, time.Minute, parameters)
		if err != nil {
			t.Fatal(err)
		}
		return u
	}
	if status, text := send("PUT", presign(s.SecretKey, "PUT", nil), "hello"); status != 200 {
		t.Errorf("put: got %d %s", status, text)
	}
	get := presign(s.SecretKey, "GET", url.Values{"response-content-disposition": {`attachment; filename="a b.txt"`}})
	if status, text := send("GET", get, ""); status != 200 || text != `attachment; filename="a b.txt"hello` {
		t.Errorf("get: got %d %s", status, text)
	}
	request, err := http.NewRequestWithContext(t.Context(), "PUT", s.URL+"/photos/described", strings.NewReader("hello"))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Amz-Meta-Color", "blue")
	request = signer.PreSignV2(*request, s.AccessKey, s.SecretKey, 60, false)
	request.Header.Del("Expires") // the server would store this header as object metadata
	described, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	described.Body.Close()
	head, err := admin.StatObject(t.Context(), "photos", "described", minio.StatObjectOptions{})
	if err != nil || head.UserMetadata["Color"] != "blue" {
		t.Errorf("put with a header: got %s, %v, %v", described.Status, head.UserMetadata, err)
	}
	expired := *get
	query := expired.Query()
	query.Set("Expires", "1000000000")
	expired.RawQuery = query.Encode()
	other := *get
	other.Path, other.RawPath = "/photos/other", ""
	for name, u := range map[string]*url.URL{"a changed time": &expired, "another object": &other, "a wrong secret": presign("wrong-secret", "GET", nil)} {
		if status, text := send("GET", u, ""); status != 403 || !strings.Contains(text, "SignatureDoesNotMatch") {
			t.Errorf("%s: got %d %s", name, status, text)
		}
	}
	if status, text := send("DELETE", get, ""); status != 403 || !strings.Contains(text, "SignatureDoesNotMatch") {
		t.Errorf("another method: got %d %s", status, text)
	}
	held := *get
	held.RawQuery += "&legal-hold"
	if status, text := send("GET", &held, ""); status != 403 || !strings.Contains(text, "legal-hold") {
		t.Errorf("another operation: got %d %s", status, text)
	}
	short, err := connect(s.SecretKey).Presign(t.Context(), "GET", "photos", key, time.Second, nil)
	if err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(testenv.Patience); ; {
		status, text := send("GET", short, "")
		if status == 403 && strings.Contains(text, "Request has expired") {
			break
		}
		if status != 200 || time.Now().After(deadline) {
			t.Fatalf("after its time: got %d %s", status, text)
		}
	}
}
