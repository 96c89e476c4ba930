package api

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"hash"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/minio/crc64nvme"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// checksumType is the key in Object.Checksums whose value is a types.ChecksumType. The map's only other entry maps the
// algorithm's name to the checksum.
const checksumType = "Type"

// defaultAlgorithm is used when the client does not choose a checksum algorithm, as on AWS.
const defaultAlgorithm = string(types.ChecksumAlgorithmCrc64nvme)

// algorithms lists the names of all checksum algorithms. S3 request and response structs have one field per algorithm,
// such as ChecksumCRC32.
var algorithms = func() (names []string) {
	for _, a := range types.ChecksumAlgorithm("").Values() {
		names = append(names, string(a))
	}
	return names
}()

// algorithmOf returns the name of the algorithm used in an object's stored checksums, or "" if no checksum is stored.
func algorithmOf(sums map[string]string) string {
	for a := range sums {
		if a != checksumType {
			return a
		}
	}
	return ""
}

// givenChecksum returns the first checksum that is set in a request, and reports whether the request has more than one.
// request must be a pointer to a struct.
func givenChecksum(request any) (algorithm, sum string, more bool) {
	v := reflect.ValueOf(request).Elem()
	for _, a := range algorithms {
		f := v.FieldByName("Checksum" + a)
		if !f.IsValid() || f.IsNil() || f.Elem().String() == "" {
			continue
		}
		if algorithm != "" {
			return algorithm, sum, true
		}
		algorithm, sum = a, strings.Clone(f.Elem().String())
	}
	return algorithm, sum, false
}

// setChecksums copies stored checksums into the fields of a response. answer must be a pointer to a struct.
func setChecksums(answer any, sums map[string]string) {
	v := reflect.ValueOf(answer).Elem()
	for a, sum := range sums {
		name := "Checksum" + a // for the checksumType entry, this yields the field ChecksumType
		if f := v.FieldByName(name); f.IsValid() {
			if f.Kind() == reflect.Pointer {
				p := reflect.New(f.Type().Elem())
				p.Elem().SetString(sum)
				f.Set(p)
			} else {
				f.SetString(sum)
			}
		}
	}
}

// body wraps a request body and computes its checksum as it is read. The final read fails if that checksum differs from
// the one that the client sent.
type body struct {
	io.Reader
	algorithm string
	chosen    bool // the client chose the algorithm
	sum       func() string
}

// newBody wraps a request body in a checksumming reader. It uses the algorithm of the checksum that the client sent in
// the body's trailer or in the request, or the algorithm argument if the client sent none.
func newBody(r io.Reader, request any, algorithm string) (*body, error) {
	// If the client sends its checksum in a trailer, r already verifies it.
	if trailer, ok := r.(middlewares.ChecksumReader); ok && trailer.Algorithm() != "" {
		return &body{r, strings.ToUpper(trailer.Algorithm()), true, trailer.Checksum}, nil
	}
	given, sum, _ := givenChecksum(request)
	if given != "" {
		algorithm = given
	}
	if algorithm == defaultAlgorithm {
		c := &crcReader{r, crc64nvme.New(), sum}
		return &body{c, algorithm, given != "", c.sum}, nil
	}
	h, err := utils.NewHashReader(r, sum, utils.HashType(strings.ToLower(algorithm)))
	if err != nil {
		return nil, fmt.Errorf("checksum %s: %w", algorithm, err)
	}
	return &body{h, algorithm, given != "", h.Sum}, nil
}

// uploadAlgorithm returns the checksum algorithm of a PutObject request or a form upload.
func uploadAlgorithm(ctx context.Context, in *s3response.PutObjectInput) (string, error) {
	given, _, _ := givenChecksum(in)
	given = cmp.Or(given, text(&in.ChecksumAlgorithm))
	named := strings.ToUpper(header(ctx, "x-amz-checksum-algorithm"))
	conflicts := given != "" && given != named
	if named != "" && (!slices.Contains(algorithms, named) || conflicts) {
		return "", s3err.GetInvalidChecksumHeaderErr("x-amz-checksum-algorithm")
	}
	kind := header(ctx, "x-amz-checksum-type")
	if kind != "" && !strings.EqualFold(kind, string(types.ChecksumTypeFullObject)) {
		return "", s3err.GetInvalidChecksumHeaderErr("x-amz-checksum-type")
	}
	return cmp.Or(given, named, defaultAlgorithm), nil
}

// crcReader computes the default checksum (CRC-64/NVME), which nearly all objects use. It replaces versitygw's hash
// reader, which is much slower.
type crcReader struct {
	io.Reader
	crc  hash.Hash64
	want string // the checksum that the client sent; empty if none
}

func (c *crcReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.crc.Write(p[:n])
	if err == io.EOF && c.want != "" && c.want != c.sum() {
		return n, s3err.GetChecksumBadDigestErr(types.ChecksumAlgorithmCrc64nvme)
	}
	return n, err
}

func (c *crcReader) sum() string { return base64.StdEncoding.EncodeToString(c.crc.Sum(nil)) }

// checksums returns the checksums to store for a single-part object.
func (b *body) checksums() map[string]string {
	return map[string]string{b.algorithm: b.sum(), checksumType: string(types.ChecksumTypeFullObject)}
}

// combined computes the checksums of a multipart object from its parts' checksums.
func combined(algorithm string, kind types.ChecksumType, sums []string, sizes []int64) (map[string]string, error) {
	stored := map[string]string{checksumType: string(kind)}
	if kind == types.ChecksumTypeComposite {
		r, err := utils.NewCompositeChecksumReader(utils.HashType(strings.ToLower(algorithm)))
		if err != nil {
			return nil, fmt.Errorf("checksum %s of the parts: %w", algorithm, err)
		}
		for i, sum := range sums {
			if err := r.Process(sum); err != nil {
				return nil, fmt.Errorf("checksum %s of part %d: %w", algorithm, i+1, err)
			}
		}
		stored[algorithm] = fmt.Sprintf("%s-%d", r.Sum(), len(sums))
		return stored, nil
	}
	total := ""
	for i, sum := range sums {
		if i == 0 {
			total = sum
			continue
		}
		var err error
		if total, err = utils.AddCRCChecksum(types.ChecksumAlgorithm(algorithm), total, sum, sizes[i]); err != nil {
			return nil, fmt.Errorf("checksum %s of part %d: %w", algorithm, i+1, err)
		}
	}
	stored[algorithm] = total
	return stored, nil
}

// checkLength rejects a body whose length differs from the declared length. The check is needed because versitygw
// mistakes a broken client connection for the end of the body.
func checkLength(got int64, announced *int64) error {
	if announced != nil && got != *announced {
		return s3err.GetAPIError(s3err.ErrContentLengthMismatch)
	}
	return nil
}
