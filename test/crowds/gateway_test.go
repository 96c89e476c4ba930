package crowds

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"flag"
	"fmt"
	"go/ast"
	"go/types"
	"maps"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/pkg/client"
)

var gatewayBinary = flag.String("gateway", "", "absolute path of zeph-s3 (default: build it)")

const accessKey, secretKey = "test-user", "test-secret"

// gateway is an S3 gateway with three buckets: "full" has the largest of everything, requests change "scratch", and
// "public" accepts unsigned forms.
type gateway struct {
	*daemon
	addr        string
	isEncrypted bool
	upload      string // id of a multipart upload of full/large that has a page of parts
}

// s3Operation is a row of the gateway's table of operations.
type s3Operation struct{ name, route, bodyKind string }

func s3Operations(t *testing.T) (all []s3Operation) {
	for _, e := range entriesOf(t, "gateway/s3/internal/api/request_operations.go", "operations") {
		columns := e.(*ast.CompositeLit).Elts
		all = append(all, s3Operation{stringOf(columns[0]), stringOf(columns[1]), types.ExprString(columns[4])})
	}
	return all
}

func (op s3Operation) takesDocument() bool {
	return !slices.Contains([]string{"noBody", "streamBody", "formBody"}, op.bodyKind)
}

// gatewayRows tests every operation. With encryption, objects are encrypted too, and their data is erasure-coded.
func gatewayRows(t *testing.T, isEncrypted bool) {
	g := startGateway(t, newLab(t, isEncrypted, "--mons", "1", "--set", "global/osd_pool_default_size=1"), isEncrypted)
	g.fill(t)
	for _, op := range s3Operations(t) {
		t.Run(op.name, func(t *testing.T) {
			endure(t, []*daemon{g.daemon}, g.crowd(t, op), func() error {
				if _, _, err := fetch(g.request("PUT", "/full/bystander"), zeros[:4096]); err != nil {
					return err
				}
				_, _, err := fetch(g.request("GET", "/full/bystander"), nil)
				return err
			})
		})
	}
}

func startGateway(t *testing.T, l *lab, isEncrypted bool, flags ...string) *gateway {
	binary := *gatewayBinary
	if binary == "" {
		binary = l.path("real", "zeph-s3")
		build := exec.Command("go", "build", "-buildvcs=false", "-o", binary, "./cmd/zeph-s3")
		build.Dir = "../../gateway/s3"
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("build the gateway: %v\n%s", err, out)
		}
	}
	args := []string{"run", "--access-key", accessKey, "--secret-key", secretKey, "--acls"}
	args = append(args, "--master-key", base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{1}, 32)))
	if isEncrypted {
		_, err := l.admin.CreatePool(t.Context(), "data", client.PoolOptions{ErasureProfile: "k2m1", Application: "s3"})
		check(t, err)
		args = append(args, "--data-pool", "data")
	}
	g := &gateway{isEncrypted: isEncrypted}
	g.daemon, g.addr = l.serve("zeph-s3", binary, append(args, flags...)...)
	return g
}

// request returns a request with a Signature Version 4. headers alternates between names and values.
func (g *gateway) request(method, target string, headers ...string) *http.Request {
	r, now := newRequest(method, g.addr, target), time.Now().UTC().Format("20060102T150405Z")
	signed := map[string]string{"host": g.addr, "x-amz-date": now, "x-amz-content-sha256": "UNSIGNED-PAYLOAD"}
	for pair := range slices.Chunk(headers, 2) {
		signed[pair[0]] = pair[1]
	}
	names := slices.Sorted(maps.Keys(signed))
	text := method + "\n" + r.URL.Path + "\n" + r.URL.Query().Encode() + "\n"
	for _, name := range names {
		text += name + ":" + signed[name] + "\n"
		if name != "host" {
			r.Header.Set(name, signed[name])
		}
	}
	list, scope := strings.Join(names, ";"), now[:8]+"/us-east-1/s3/aws4_request"
	sum := sha256.Sum256([]byte(text + "\n" + list + "\nUNSIGNED-PAYLOAD"))
	key := []byte("AWS4" + secretKey)
	for _, part := range append(strings.Split(scope, "/"), fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", now, scope, sum)) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	r.Header.Set("Authorization",
		fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x", accessKey, scope, list, key))
	return r
}

func contentMD5(body []byte) string {
	sum := md5.Sum(body)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (g *gateway) do(t *testing.T, method, target string, body []byte, headers ...string) []byte {
	t.Helper()
	text, _, err := fetch(g.request(method, target, append(headers, "content-md5", contentMD5(body))...), body)
	check(t, err)
	return text
}

func (g *gateway) startUpload(object string) (string, error) {
	text, _, err := fetch(g.request("POST", object+"?uploads"), nil)
	if err != nil {
		return "", err
	}
	return string(regexp.MustCompile(`<UploadId>(.*)</UploadId>`).FindSubmatch(text)[1]), nil
}

// longKey returns a key of the maximum length.
func longKey(i int) string { return fmt.Sprintf("%01024d", i) }

func (g *gateway) fill(t *testing.T) {
	for _, bucket := range []string{"/full", "/scratch", "/public"} {
		_, _, err := fetch(g.request("PUT", bucket, "x-amz-bucket-object-lock-enabled", fmt.Sprint(bucket != "/public")), nil)
		check(t, err)
		if g.isEncrypted {
			g.do(t, "PUT", bucket+"?encryption", []byte(documents["PutBucketEncryption"]("")))
		}
		g.do(t, "PUT", bucket+"/large", zeros)
	}
	_, _, err := fetch(g.request("PUT", "/public?acl", "x-amz-acl", "public-read-write"), nil)
	check(t, err)
	for target, name := range map[string]string{
		"/full?cors": "PutBucketCors", "/full?lifecycle": "PutBucketLifecycleConfiguration", "/full?policy": "PutBucketPolicy",
		"/full?tagging": "PutBucketTagging", "/full?publicAccessBlock": "PutPublicAccessBlock",
		"/full/large?tagging": "PutObjectTagging", "/full/large?legal-hold": "PutObjectLegalHold",
		"/full/large?retention": "PutObjectRetention", "/full?encryption": "PutBucketEncryption",
	} {
		g.do(t, "PUT", target, []byte(documents[name]("full")))
	}
	g.upload, err = g.startUpload("/full/large")
	check(t, err)
	inParallel(t, 1000, func(i int) error {
		if _, _, err := fetch(g.request("PUT", "/full/"+longKey(i)), nil); err != nil {
			return err
		}
		if _, err := g.startUpload("/full/" + longKey(i)); err != nil {
			return err
		}
		_, _, err := fetch(g.request("PUT", fmt.Sprintf("/full/large?partNumber=%d&uploadId=%s", i+1, g.upload)), zeros[:1])
		return err
	})
}

// crowd returns the clients for an operation.
func (g *gateway) crowd(t *testing.T, op s3Operation) *httpCrowd {
	name := op.name
	c := &httpCrowd{addr: g.addr, clients: 600, status: statuses[name]}
	method, target, _ := strings.Cut(op.route, " ")
	bucket, upload := "full", g.upload
	if method != "GET" && method != "HEAD" {
		var err error
		bucket = "scratch"
		g.do(t, "PUT", "/scratch/large", zeros[:1])
		upload, err = g.startUpload("/scratch/large")
		check(t, err)
	}
	if name == "AbortMultipartUpload" { // only one request could abort it
		upload = strings.Repeat("0", len(upload))
	}
	target = strings.NewReplacer("/bucket", "/"+bucket, "/key", "/large", "uploadId", "uploadId="+upload,
		"partNumber", "partNumber=1").Replace(target)
	var body []byte
	var headers []string
	switch {
	case op.bodyKind == "formBody":
		c.isLong, body = true, largestForm()
		c.request = func(int) (*http.Request, []byte) {
			r := newRequest("POST", g.addr, "/public")
			r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
			return r, body
		}
		return c
	case name == "GetObject":
		c.clients, c.isLong = 1500, true
	case name == "GetObjectAttributes":
		headers = []string{"x-amz-object-attributes", "ETag,ObjectParts"}
	case strings.Contains(name, "Copy"):
		c.clients, headers = 60, []string{"x-amz-copy-source", "/full/large"}
	case op.bodyKind == "streamBody":
		c.isLong, body = true, zeros[:client.PieceSize+1<<20] // a longer upload takes no more memory, but is spooled
	case op.takesDocument():
		body = padded(documents[name](bucket), cmp.Or(bodyLimits[name], 1<<20))
		if name == "PutBucketPolicy" { // white space counts toward the size of a policy
			body = []byte(documents[name](bucket))
		}
		c.isLong, headers = len(body) > 1<<20, []string{"content-md5", contentMD5(body)}
	}
	c.request = func(int) (*http.Request, []byte) { return g.request(method, target, headers...), body }
	return c
}

func largestForm() []byte {
	var b bytes.Buffer
	for _, field := range [][2]string{{"key", "form"}, {"x-ignore-text", strings.Repeat("x", 1<<20-100)}, {"file", string(zeros[:1<<20])}} {
		fmt.Fprintf(&b, "--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n", field[0], field[1])
	}
	b.WriteString("--b--")
	return b.Bytes()
}
