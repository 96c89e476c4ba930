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

// checksumType is the entry of Object.Checksums with one of types.ChecksumType. The other entry has the name of the algorithm.
const checksumType = "Type"

// defaultAlgorithm is that of objects whose clients do not choose one, as on AWS.
const defaultAlgorithm = string(types.ChecksumAlgorithmCrc64nvme)

// algorithms are the names of all algorithms. Requests and answers of S3 have a field for each: ChecksumCRC32 and so on.
var algorithms = func() (names []string) {
	for _, a := range types.ChecksumAlgorithm("").Values() {
		names = append(names, string(a))
	}
	return names
}()

// algorithmOf returns the algorithm of stored checksums, or an empty name if no checksum is stored.
func algorithmOf(sums map[string]string) string {
	for a := range sums {
		if a != checksumType {
			return a
		}
	}
	return ""
}

// givenChecksum returns the first checksum in the fields of a request, a pointer to a struct, and whether there are more.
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

// setChecksums sets the fields of an answer, a pointer to a struct, from stored checksums.
func setChecksums(answer any, sums map[string]string) {
	v := reflect.ValueOf(answer).Elem()
	for a, sum := range sums {
		name := "Checksum" + a // ChecksumType, too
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

// body is the body of a request. Reading it computes a checksum, and fails at the end if that differs from the client's.
type body struct {
	io.Reader
	algorithm string
	chosen    bool // by the client
	sum       func() string
}

// newBody returns the body of a request. The algorithm is that of the checksum in the request, or in the body's trailer, or
// otherwise the given one.
func newBody(r io.Reader, request any, algorithm string) (*body, error) {
	if trailer, ok := r.(middlewares.ChecksumReader); ok && trailer.Algorithm() != "" { // it checks the sum itself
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

// uploadAlgorithm returns the checksum algorithm of a PutObject request or a form.
func uploadAlgorithm(ctx context.Context, in *s3response.PutObjectInput) (string, error) {
	given, _, _ := givenChecksum(in)
	given = cmp.Or(given, text(&in.ChecksumAlgorithm))
	named := strings.ToUpper(header(ctx, "x-amz-checksum-algorithm"))
	if named != "" && (!slices.Contains(algorithms, named) || given != "" && given != named) {
		return "", s3err.GetInvalidChecksumHeaderErr("x-amz-checksum-algorithm")
	}
	kind := header(ctx, "x-amz-checksum-type")
	if kind != "" && !strings.EqualFold(kind, string(types.ChecksumTypeFullObject)) {
		return "", s3err.GetInvalidChecksumHeaderErr("x-amz-checksum-type")
	}
	return cmp.Or(given, named, defaultAlgorithm), nil
}

// crcReader computes the default checksum. The library's reader does, too, but it is much slower, and nearly all objects have
// this checksum.
type crcReader struct {
	io.Reader
	crc  hash.Hash64
	want string // the client's checksum; empty: none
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

// checksums returns what is stored for an object that was sent in one piece.
func (b *body) checksums() map[string]string {
	return map[string]string{b.algorithm: b.sum(), checksumType: string(types.ChecksumTypeFullObject)}
}

// combined returns the checksums of an object that consists of parts, from theirs.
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

// checkLength refuses a body that ended early. The connection of a client may break at any byte, and versitygw takes that for the end.
func checkLength(got int64, announced *int64) error {
	if announced != nil && got != *announced {
		return s3err.GetAPIError(s3err.ErrContentLengthMismatch)
	}
	return nil
}
