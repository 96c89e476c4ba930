package s3daemon

import (
	"slices"
	"testing"
)

func TestUnknownVariables(t *testing.T) {
	got := unknownVariables(runCommand().Flags(), []string{
		"HOME=/", "ZEPH_CLUSTER=x", "ZEPH_S3_TLS_CERT=x", "ZEPH_S3_SECRET_KEY_FILE=x", "MINIO_ROOT_USER=x", "MINIO_BROWSER=",
		"ZEPH_S3_TLS_CERTIFICATE=x", "MINIO_KMS_SECRET_KEY=x",
	})
	if want := []string{"ZEPH_S3_TLS_CERTIFICATE", "MINIO_KMS_SECRET_KEY"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
