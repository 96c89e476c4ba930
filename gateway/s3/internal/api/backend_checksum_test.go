package api

import (
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3response"
)

// TestChecksumFields checks that all request and response types have a field for each checksum algorithm, with the
// field name that this package expects.
func TestChecksumFields(t *testing.T) {
	for _, v := range []any{
		s3response.PutObjectInput{}, s3response.PutObjectOutput{}, s3response.Part{}, s3response.CopyObjectResult{}, s3response.CopyPartResult{},
		s3response.CompleteMultipartUploadResult{}, s3.UploadPartInput{}, s3.UploadPartOutput{}, s3.GetObjectOutput{}, s3.HeadObjectOutput{},
		s3.CompleteMultipartUploadInput{}, types.CompletedPart{}, types.Checksum{},
	} {
		for _, a := range algorithms {
			if f, ok := reflect.TypeOf(v).FieldByName("Checksum" + a); !ok || f.Type != reflect.TypeFor[*string]() {
				t.Errorf("%T has no string for the checksum %s", v, a)
			}
		}
	}
}

// TestDefaultChecksum checks that this package computes the same CRC64NVME checksum as versitygw.
func TestDefaultChecksum(t *testing.T) {
	text := strings.Repeat("hello world", 1000)
	theirs, err := utils.NewHashReader(strings.NewReader(text), "", utils.HashTypeCRC64NVME)
	if err != nil {
		t.Fatal(err)
	}
	io.Copy(io.Discard, theirs)
	request := s3.UploadPartInput{ChecksumCRC64NVME: new(theirs.Sum())}
	for text, want := range map[string]bool{text: true, "other": false} {
		b, err := newBody(strings.NewReader(text), &request, defaultAlgorithm)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, b); (err == nil) != want {
			t.Errorf("%d bytes: %v", len(text), err)
		}
	}
}

// TestCombinedChecksum checks that combining the checksums of an upload's parts gives the checksum of the whole object.
func TestCombinedChecksum(t *testing.T) {
	sum := func(algorithm string, parts ...string) string {
		b, err := newBody(strings.NewReader(strings.Join(parts, "")), &struct{}{}, algorithm)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := b.Read(make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
		return b.sum()
	}
	parts := []string{"hello ", "big ", "world"}
	for _, a := range []string{"CRC32", "CRC32C", "CRC64NVME"} {
		var sums []string
		var sizes []int64
		for _, p := range parts {
			sums, sizes = append(sums, sum(a, p)), append(sizes, int64(len(p)))
		}
		got, err := combined(a, types.ChecksumTypeFullObject, sums, sizes)
		if want := sum(a, parts...); err != nil || got[a] != want {
			t.Errorf("%s: %v, %v, want %s", a, got, err, want)
		}
	}
}
