package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/bucket"
	"zeph/gateway/s3/internal/clock"
	"zeph/zephtest"
)

const (
	testDomain = "s3.test"
	testSecret = "secret-of-everyone"

	// The users that send requests. alice is a gateway user, so she gets access only through policies and ACLs.
	root, alice, nobody = "root", "alice", ""
)

// wire sends raw HTTP requests to a bucket, exactly as the test writes them.
type wire struct {
	*testing.T
	server  *Server
	cluster *zephtest.Cluster
	client  *http.Client // always dials the test server, regardless of the URL's host
	bucket  string
	user    string
	virtual bool // the bucket name is part of the host name
	presign bool
	region  *string // for signatures; nil means DefaultRegion
}

// reply is an HTTP response whose body has been read.
type reply struct {
	header http.Header
	body   string
	result string // the S3 error code, or the HTTP status if there is no error code
}

// TestRequests runs tests over HTTP, against one server. Each test has its own bucket, which contains the object k.
func TestRequests(t *testing.T) {
	base := serve(t)
	for name, test := range map[string]func(*wire){
		"unknown-inputs": testUnknownInputs, "default-inputs": testDefaultInputs, "query-headers": testQueryHeaders,
		"own-parameters": testOwnParameters, "any-region": testAnyRegion,
		"log-parameters": testLogParameters, "ignored-headers": testIgnoredHeaders,
		"ignored-parameters": testIgnoredParameters,
		"documents":          testDocuments, "forms": testForms, "write-conditions": testWriteConditions,
		"batch-conditions": testBatchConditions, "times": testTimes, "chunked": testChunked, "holds": testHolds,
		"deny": testDeny, "stored-policy": testStoredPolicy, "legacy-acl": testLegacyACL,
		"object-acls": testObjectACLs, "acl-inputs": testACLInputs, "ownership": testOwnership,
		"public-block": testPublicBlock, "policy-conditions": testPolicyConditions,
		"part-attributes": testPartAttributes, "bucket-region": testBucketRegion,
		"copy-tags": testCopyTags, "detail-headers": testDetailHeaders, "write-only": testWriteOnly,
		"indirect-reads": testIndirectReads, "enforced-conditions": testEnforcedConditions,
		"copy-source": testCopySource, "missing-length": testMissingLength, "truncated-body": testTruncatedBody,
		"body-limits": testBodyLimits, "references": testReferences, "references-in-deletes": testReferencesInDeletes,
	} {
		t.Run(name, func(t *testing.T) {
			w := base
			w.T, w.bucket = t, name
			w.want("200", "PUT /", "")
			w.want("200", "PUT /k", "precious")
			test(&w)
		})
	}
}

// serve starts a cluster and a gateway.
func serve(t *testing.T) wire {
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	w := serveOn(t, cluster)
	err := w.server.backend.access.CreateAccount(auth.Account{Access: alice, Secret: testSecret, Role: auth.RoleUser})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// serveOn starts a gateway on a cluster that has the pool s3.
func serveOn(t *testing.T, cluster *zephtest.Cluster) wire {
	return serveWithClock(t, cluster, time.Now)
}

// serveWithClock is like serveOn, for a gateway with its own clock. Signatures still use the machine's.
func serveWithClock(t *testing.T, cluster *zephtest.Cluster, now clock.Func, edits ...func(*Config)) wire {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pool, err := cluster.Client().Pool(t.Context(), "s3")
	check(err)
	store, err := bucket.Open(t.Context(), bucket.Config{Pool: pool, Clock: now})
	check(err)
	t.Cleanup(func() { check(store.Close()) })
	cfg := Config{Store: store, Client: cluster.Client(), Pool: "s3", Root: Credentials{root, testSecret}, Domain: testDomain}
	for _, edit := range edits {
		edit(&cfg)
	}
	s, err := New(cfg)
	check(err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	transport := &http.Transport{DisableCompression: true, ExpectContinueTimeout: time.Minute}
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("tcp", l.Addr().String())
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		check(cmp.Or(s.Close(context.Background()), <-ended))
	})
	return wire{server: s, cluster: cluster, client: &http.Client{Transport: transport}, user: root}
}

func (w wire) as(user string) *wire {
	w.user = user
	return &w
}

var errorCode = regexp.MustCompile(`<Error><Code>([\w.]+)`)

// send sends a request such as "PUT /key?query", with headers such as "If-Match: *".
func (w *wire) send(line, body string, headers ...string) reply {
	w.Helper()
	method, path, _ := strings.Cut(line, " ")
	host := testDomain + "/" + w.bucket
	if w.virtual {
		host = w.bucket + "." + testDomain
	}
	req, err := http.NewRequestWithContext(w.Context(), method, "http://"+host+path, strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ":")
		req.Header.Add(name, strings.TrimSpace(value))
	}
	if strings.HasPrefix(body, "<") {
		sum := md5.Sum([]byte(body))
		req.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	region := *cmp.Or(w.region, new(DefaultRegion))
	if w.presign {
		req = signer.PreSignV4(*req, w.user, testSecret, "", region, 600)
	} else if w.user != nobody {
		req.Header.Set("X-Amz-Content-Sha256", cmp.Or(req.Header.Get("X-Amz-Content-Sha256"), "UNSIGNED-PAYLOAD"))
		req = signer.SignV4(*req, w.user, testSecret, "", region)
	}
	res, err := w.client.Do(req)
	if err != nil {
		w.Fatal(err)
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		w.Fatal(err)
	}
	r := reply{res.Header, string(data), fmt.Sprint(res.StatusCode)}
	if m := errorCode.FindStringSubmatch(r.body); m != nil {
		r.result = m[1]
	}
	return r
}

func (w *wire) want(result, line, body string, headers ...string) reply {
	w.Helper()
	r := w.send(line, body, headers...)
	if r.result != result {
		w.Errorf("%s %q %.200q by %q: got %s, want %s\n%s", line, headers, body, w.user, r.result, result, r.body)
	}
	return r
}

// has checks that text contains each of the given substrings.
func (w *wire) has(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Errorf("%q is missing in %q", part, text)
		}
	}
}

// intact checks that the object "k" is unchanged since the start of the test.
func (w *wire) intact() {
	w.Helper()
	if r := w.send("GET /k", ""); r.body != "precious" {
		w.Errorf("the object has become %q", r.body)
	}
}

func (w *wire) source(key string) string { return copySource + ": " + w.bucket + "/" + key }

// post sends a browser-style POST upload with form fields such as "key=a". Unless the user is anonymous, it adds a
// signed policy that covers the fields. If the first field is named "file", it is sent without a file name and replaces
// the default file.
func (w *wire) post(result string, fields ...string) {
	w.Helper()
	if now := time.Now().UTC(); w.user != nobody {
		fields = append(fields, "x-amz-algorithm=AWS4-HMAC-SHA256", "x-amz-date="+now.Format("20060102T150405Z"),
			"x-amz-credential="+signer.GetCredential(w.user, DefaultRegion, now, "s3"))
		conditions := `{"bucket":"` + w.bucket + `"}`
		for _, f := range fields {
			if name, _, _ := strings.Cut(f, "="); name != "file" {
				conditions += `,["starts-with","$` + name + `",""]`
			}
		}
		policy := base64.StdEncoding.EncodeToString([]byte(`{"expiration":"2200-01-01T00:00:00Z","conditions":[` + conditions + `]}`))
		fields = append(fields, "policy="+policy, "x-amz-signature="+signer.PostPresignSignatureV4(policy, now, testSecret, DefaultRegion))
	}
	var body bytes.Buffer
	form := multipart.NewWriter(&body) // writes to a buffer cannot fail
	for _, f := range fields {
		name, value, _ := strings.Cut(f, "=")
		_ = form.WriteField(name, value)
	}
	if !strings.HasPrefix(fields[0], "file=") {
		file, _ := form.CreateFormFile("file", `C:\photos\a.txt`)
		_, _ = io.WriteString(file, "posted")
	}
	_ = form.Close()
	if r := w.as(nobody).send("POST /", body.String(), "Content-Type: "+form.FormDataContentType()); r.result != result {
		w.Errorf("form %.60q by %q: got %s, want %s\n%s", fields, w.user, r.result, result, r.body)
	}
}

func testUnknownInputs(w *wire) {
	for _, style := range []struct{ virtual, presign bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		w.virtual, w.presign = style.virtual, style.presign
		for _, line := range []string{
			"PUT /k?encryption", "PUT /k?annotation&annotationName=n", "PUT /k?renameObject", "PUT /k?lifecycle",
			"PUT /k?versionId=1", "PUT /k?x-id=CopyObject", "PUT /k?Tagging", "PUT /k?tagging&retention", "PUT /k?if-match=1",
			"DELETE /k?annotation", "DELETE /k?retention", "DELETE /k?versionid=1", "GET /k?annotation", "POST /k?restore",
			"DELETE /?abac", "DELETE /?versioning", "PUT /?abac", "GET /?session", "GET /?list-type=3",
		} {
			w.want("NotImplemented", line, "")
		}
		for _, h := range []string{
			"x-amz-write-offset-bytes: 8", "x-amz-rename-source: /a/b", "x-amz-future: 1", "x-minio-force-delete: true",
			"x-amz-server-side-encryption-future: 1", "x-amz-mfa: 1 2",
			"x-amz-copy-source-range: bytes=0-1",
		} {
			name, value, _ := strings.Cut(h, ": ")
			w.want("NotImplemented", "PUT /k", "new", h)
			w.want("NotImplemented", "PUT /k?"+name+"="+url.QueryEscape(value), "new")
			w.want("NotImplemented", "PUT /k", "", h, w.source("k"), "x-amz-metadata-directive: REPLACE")
			w.want("NotImplemented", "POST /k?uploads", "", h)
			w.want("NotImplemented", "DELETE /k", "", h)
			w.want("NotImplemented", "GET /k", "", h)
		}
		w.want("NotImplemented", "PUT /k", "new", "Content-Range: bytes 0-2/8")
		w.want("InvalidArgument", "DELETE /k?versionId=", "")
		w.want("InvalidArgument", "DELETE /k?versionId=null&versionId=other", "")
		w.want("InvalidArgument", "PUT /k", "", copySource+":")
		w.want("InvalidArgument", "PUT /k", "new", "x-amz-tagging: a=1", "x-amz-tagging: b=2")
		w.want("InvalidArgument", "GET /k?partNumber=4294967297", "")
		w.want("InvalidArgument", "GET /?encoding-type=base64", "")
		w.want("InvalidArgument", "GET /?versions&version-id-marker=1", "")
		w.want("InvalidArgument", "PUT /", "", "x-amz-bucket-object-lock-enabled: yes")
		w.intact()
	}
}

func testDefaultInputs(w *wire) {
	for _, h := range []string{
		"x-amz-server-side-encryption: AES256", "x-amz-acl: private", "x-amz-acl: bucket-owner-full-control",
		"x-amz-storage-class: STANDARD", "x-amz-user-agent: browser", "x-amz-request-payer: requester", "x-amz-acl:",
	} {
		w.want("200", "PUT /other?x-id=PutObject", "new", h)
		w.want("200", "POST /other?uploads", "", h)
	}
	// The server must tolerate redundant headers: s3cmd resends the source object's headers in a copy request, and the
	// AWS Common Runtime repeats a put's headers in every request of the upload.
	const algorithm = "x-amz-sdk-checksum-algorithm: CRC32"
	w.want("200", "PUT /other", "", w.source("k"), "x-amz-metadata-directive: REPLACE", "x-amz-tagging-count: 1")
	w.want("200", "POST /other?uploads", "", "x-amz-metadata-directive: COPY", "x-amz-tagging-count: 1")
	w.want("200", "POST /other?uploads", "", algorithm, "x-amz-checksum-algorithm: CRC32")
	upload := "/other?uploadId=" + w.begin("other")
	w.want("200", "GET "+upload, "", algorithm)
	w.want("204", "DELETE "+upload, "", algorithm)
	for _, query := range []string{"list-type=2&metadata=true", "versions&metadata=true", "allow-unordered=true"} {
		w.has(w.want("200", "GET /?"+query, "").body, "<Key>k</Key>")
	}
	w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"ARN/*"}`)
	w.as(nobody).want("200", "GET /k?v=2", "")
	w.as(nobody).want("200", "GET /k?1700000000", "")
	w.as(nobody).want("NotImplemented", "GET /k?annotation&annotationName=n", "")
}

func testQueryHeaders(w *wire) {
	w.presign = true
	w.want("200", "PUT /a?x-amz-meta-Color=blue&x-amz-tagging=t%3D1&Content-Type=image/png&x-id=PutObject"+
		"&x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32", "hi", "x-amz-meta-size: 2")
	w.has(fmt.Sprint(w.want("200", "GET /a?x-amz-checksum-mode=ENABLED", "").header),
		"X-Amz-Meta-Color:[blue]", "X-Amz-Meta-Size:[2]", "X-Amz-Tagging-Count:[1]", "[image/png]", "X-Amz-Checksum-Crc64nvme")
	w.want("200", "PUT /b?x-amz-copy-source="+w.bucket+"/k", "")
	w.has(w.send("GET /b", "").body, "precious")
	w.want("BadDigest", "PUT /k?x-amz-checksum-crc32=AAAAAQ%3D%3D", "new")
	w.want("BadDigest", "PUT /k", "new", "x-amz-checksum-crc32: "+placeholderChecksum)
	w.want("InvalidArgument", "PUT /k?x-amz-meta-a=1%0D%0AEvil:1", "new")
	w.want("InvalidArgument", "PUT /k?x-amz-tagging=a%3D1", "new", "x-amz-tagging: a=2")
	w.want("MetadataTooLarge", "PUT /k?x-amz-meta-a="+strings.Repeat("x", 3000), "new")
	w.intact()
}

func testDocuments(w *wire) {
	rule := func(filter string) string {
		return "<LifecycleConfiguration><Rule><Status>Enabled</Status>" + filter +
			"<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
	}
	for _, c := range []struct{ line, doc, result string }{
		{"PUT /?lifecycle", rule("<Filter><prefix>a</prefix></Filter>"), "MalformedXML"},
		{"PUT /?lifecycle", rule("<Transition><Days>1</Days></Transition>"), "MalformedXML"},
		{"PUT /?tagging", "<Tagging><TagSet><tag/></TagSet></Tagging>", "MalformedXML"},
		{"PUT /k?tagging", "<Tagging><TagSet/><TagSet/></Tagging>", "MalformedXML"},
		{"PUT /?cors", "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin>" +
			"<AllowedHeaders>*</AllowedHeaders></CORSRule></CORSConfiguration>", "MalformedXML"},
		{"PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status><Status>Suspended</Status></VersioningConfiguration>", "MalformedXML"},
		{"PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status><MfaDelete>Enabled</MfaDelete></VersioningConfiguration>", "NotImplemented"},
		{"PUT /?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><rule/></ObjectLockConfiguration>", "MalformedXML"},
		{"PUT /?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>" +
			"<Mode>COMPLIANCE</Mode></DefaultRetention></Rule></ObjectLockConfiguration>", "MalformedXML"},
		{"PUT /k?legal-hold", "<LegalHold><Status>ON</Status><Status>OFF</Status></LegalHold>", "MalformedXML"},
		{"PUT /k?retention", "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate><X/></Retention>", "MalformedXML"},
		{"PUT /?ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership><X/></Rule></OwnershipControls>", "MalformedXML"},
		{"PUT /?acl", "<AccessControlPolicy><Owner><ID>root</ID></Owner><Grants/></AccessControlPolicy>", "MalformedXML"},
		{"PUT /", "<CreateBucketConfiguration><Region>x</Region></CreateBucketConfiguration>", "MalformedXML"},
		{"POST /?delete", "<Delete><Object><Key>k</Key><VersionID>1</VersionID></Object></Delete>", "MalformedXML"},
		{"POST /?delete", "<Delete>" + strings.Repeat("<Object><Key>k</Key></Object>", maxDeletes+1) + "</Delete>", "MalformedXML"},
		{"POST /k?uploadId=1", "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>1</ETag></Part><part/></CompleteMultipartUpload>", "MalformedXML"},
	} {
		w.want(c.result, c.line, c.doc)
	}
	w.intact()
	w.want("NoSuchLifecycleConfiguration", "GET /?lifecycle", "")
	w.want("InvalidArgument", "PUT /?lifecycle", rule("<Prefix>a</Prefix>"), minimumSizeHeader+": small")
	w.want("200", "PUT /?lifecycle", rule("<Prefix>a</Prefix>"), minimumSizeHeader+": varies_by_storage_class")
	w.has(w.want("200", "GET /?lifecycle", "").header.Get(minimumSizeHeader), "varies_by_storage_class")
}

func testForms(w *wire) {
	for _, w.virtual = range []bool{false, true} {
		for _, field := range []string{
			"x-amz-server-side-encryption-future=1",
			"x-amz-object-lock-legal-hold=ON", "x-amz-tagging=a=1", "If-None-Match=*", "redirect=/done",
		} {
			w.post("NotImplemented", "key=k", field)
		}
		w.post("MalformedXML", "key=k", "tagging=<Tagging><tagset/></Tagging>")
		w.post("InvalidArgument", "key=a", "Key=k")
		w.post("InvalidArgument", "key=k", "file=second")
		w.intact()
	}
	w.post("204", "key=up/${filename}", "acl=private", "submit=Upload", "x-amz-checksum-algorithm=SHA256")
	r := w.want("200", "GET /up/a.txt", "", "x-amz-checksum-mode: ENABLED")
	w.has(r.body+fmt.Sprint(r.header), "posted", "X-Amz-Checksum-Sha256")
	w.post("204", "file=inline", "key=inline", "x-amz-meta-a=1")
	if r := w.send("GET /inline", ""); r.body != "inline" || r.header.Get("x-amz-meta-a") != "1" {
		w.Errorf("got %q, %v", r.body, r.header)
	}
}

func testWriteConditions(w *wire) {
	const future, past = "Thu, 01 Jan 2099 00:00:00 GMT", "Mon, 01 Jan 2001 00:00:00 GMT"
	w.want("200", "PUT /from", "new")
	head := w.send("HEAD /k", "").header
	for _, from := range []string{"from", "k"} { // copying an object onto itself takes a different code path
		for _, h := range []string{"If-None-Match: *", `If-Match: "0123"`} {
			w.want("PreconditionFailed", "PUT /k", "", w.source(from), "x-amz-metadata-directive: REPLACE", h)
		}
	}
	w.want("NoSuchKey", "PUT /missing", "", w.source("from"), "If-Match: *")
	w.want("PreconditionFailed", "PUT /k", "", w.source("from"), "x-amz-copy-source-if-modified-since: "+future)
	w.want("InvalidArgument", "PUT /k", "", w.source("from"), "x-amz-copy-source-if-unmodified-since: yesterday")
	for _, h := range []string{"If-Match: 0123", "x-amz-if-match-size: 1", "x-amz-if-match-last-modified-time: " + future} {
		w.want("PreconditionFailed", "DELETE /k", "", h)
	}
	for _, h := range []string{`If-Match: ""`, "x-amz-if-match-size: big", "x-amz-if-match-last-modified-time: now"} {
		w.want("InvalidArgument", "DELETE /k", "", h)
	}
	w.want("NotImplemented", "DELETE /k", "", "If-None-Match: *")
	w.want("NotImplemented", "PUT /k", "new", "If-Unmodified-Since: "+past)
	w.want("NotImplemented", "POST /k?uploads", "", "If-None-Match: *")
	w.want("PreconditionFailed", "DELETE /k?uploadId="+w.begin("k"), "", "x-amz-if-match-initiated-time: "+future)
	w.intact()
	w.want("200", "PUT /fresh", "", w.source("k"), "If-None-Match: *")
	w.want("200", "PUT /k", "", w.source("from"), "If-Match: "+head.Get("ETag"))
	w.want("204", "DELETE /k", "", "x-amz-if-match-last-modified-time: "+w.send("HEAD /k", "").header.Get("Last-Modified"))
	w.want("NoSuchKey", "GET /k", "")
}

// element returns the text of the first XML element in doc that has the given name.
func (w *wire) element(doc, name string) string {
	w.Helper()
	m := regexp.MustCompile("<" + name + ">([^<]*)").FindStringSubmatch(doc)
	if m == nil {
		w.Fatalf("no element %s in %s", name, doc)
	}
	return m[1]
}

func (w *wire) begin(key string) string {
	return w.element(w.want("200", "POST /"+key+"?uploads", "").body, "UploadId")
}

func testBatchConditions(w *wire) {
	remove := func(result, conditions string) reply {
		w.Helper()
		return w.want(result, "POST /?delete", "<Delete><Quiet>true</Quiet><Object><Key>k</Key>"+conditions+"</Object></Delete>")
	}
	remove("PreconditionFailed", "<ETag>0123</ETag>")
	remove("PreconditionFailed", "<Size>1</Size>")
	remove("PreconditionFailed", "<LastModifiedTime>Thu, 01 Jan 2099 00:00:00 GMT</LastModifiedTime>")
	remove("MalformedXML", "<ETag/>")
	remove("MalformedXML", "<LastModifiedTime>now</LastModifiedTime>")
	w.intact()
	head := w.send("HEAD /k", "").header
	r := remove("200", "<ETag>"+head.Get("ETag")+"</ETag><Size>8</Size><LastModifiedTime>"+head.Get("Last-Modified")+"</LastModifiedTime>")
	if strings.Contains(r.body, "<Deleted>") {
		w.Errorf("the response is not quiet: %s", r.body)
	}
	w.want("NoSuchKey", "GET /k", "")
}

func testTimes(w *wire) {
	o, err := w.server.backend.head(subject{bucket: w.bucket, key: "k"})
	if err != nil {
		w.Fatal(err)
	}
	// aws s3 sync needs a time in whole seconds that is not after the upload.
	shown := *lastModified(&o)
	if shown.Nanosecond() != 0 || shown.After(o.Modified) || o.Modified.Sub(shown) >= time.Second {
		w.Errorf("%v is shown as %v", o.Modified, shown)
	}
	modified, before := shown.Format(http.TimeFormat), shown.Add(-time.Second).Format(http.TimeFormat)
	w.has(w.send("HEAD /k", "").header.Get("Last-Modified"), modified)
	for _, list := range []string{"GET /", "GET /?list-type=2", "GET /?versions"} {
		doc := w.send(list, "").body
		got, err := time.Parse(time.RFC3339, w.element(doc, "LastModified"))
		if err != nil || !got.Equal(shown) || strings.Count(doc, "<Key>") != 1 {
			w.Errorf("%s: got %s, %v, want one object of %v", list, doc, err, o.Modified)
		}
	}
	w.want("304", "GET /k", "", "If-Modified-Since: "+modified)
	w.want("200", "GET /k", "", "If-Modified-Since: "+before)
	w.want("200", "GET /k", "", "If-Modified-Since: "+shown.AddDate(1, 0, 0).Format(http.TimeFormat))
	w.want("304", "GET /k", "", "If-Modified-Since: "+time.Now().UTC().Format(http.TimeFormat))
	w.want("200", "GET /k", "", "If-Unmodified-Since: "+modified)
	w.want("PreconditionFailed", "GET /k", "", "If-Unmodified-Since: "+before)
	w.want("200", "PUT /copy", "", w.source("k"), "x-amz-copy-source-if-unmodified-since: "+modified)
	w.want("304", "GET /k", "", `If-None-Match: "0123", W/"`+o.ETag+`"`)
	for ifRange, result := range map[string]string{modified: "206", *quoted(o.ETag): "206", before: "200", `"0123"`: "200"} {
		w.want(result, "GET /k", "", "Range: bytes=1-", "If-Range: "+ifRange)
	}
}

func testChunked(w *wire) {
	for sent, want := range map[string]string{"aws-chunked": "", "gzip, aws-chunked": "gzip", "aws-chunked\nbr": "br"} {
		headers := []string{
			"x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER", "x-amz-decoded-content-length: 2",
			"x-amz-trailer: x-amz-checksum-crc32",
		}
		for line := range strings.SplitSeq(sent, "\n") {
			headers = append(headers, "Content-Encoding: "+line)
		}
		w.want("200", "PUT /new", "2\r\nhi\r\n0\r\nx-amz-checksum-crc32:2JMqrA==\r\n\r\n", headers...)
		o, err := w.server.backend.head(subject{bucket: w.bucket, key: "new"})
		if err != nil || o.Headers[headerEncoding] != want {
			w.Errorf("sent %q, stored %v, %v", sent, o.Headers, err)
		}
		err = w.server.backend.edit(subject{bucket: w.bucket, key: "k"}, func(o *bucket.Object) error {
			// Rewrite the object's encoding header the way release 0.2 stored it.
			o.Headers = with(o.Headers, headerEncoding, strings.ReplaceAll(sent, "\n", ","))
			return nil
		})
		for _, line := range []string{"GET /k", "HEAD /k"} {
			if got := w.send(line, "").header.Get(headerEncoding); got != want || err != nil {
				w.Errorf("%s: stored %q, served %q, %v", line, sent, got, err)
			}
		}
	}
}

func testHolds(w *wire) {
	w.bucket += "-locked"
	w.want("200", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	id := w.want("200", "PUT /k", "precious", "x-amz-object-lock-legal-hold: ON").header.Get("x-amz-version-id")
	expired := []byte(`{"Mode":"GOVERNANCE","RetainUntilDate":"2001-01-01T00:00:00Z"}`)
	if err := w.server.backend.PutObjectRetention(w.Context(), w.bucket, "k", id, expired); err != nil {
		w.Fatal(err)
	}
	w.want("AccessDenied", "DELETE /k?versionId="+id, "", bypassHeader+": true")
	w.want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key><VersionId>"+id+"</VersionId></Object></Delete>")
	w.intact()
	w.want("200", "PUT /k?legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	w.want("200", "PUT /k?retention",
		"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate></Retention>")
	w.want("204", "DELETE /k?versionId="+id, "", bypassHeader+": true")
}

func testPartAttributes(w *wire) {
	upload := "/parts?uploadId=" + w.begin("parts")
	etag := w.want("200", "PUT "+upload+"&partNumber=1", "hi").header.Get("ETag")
	list := "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part></CompleteMultipartUpload>"
	w.want("BadDigest", "POST "+upload, list, "x-amz-checksum-crc64nvme: AAAAAAAAAAA=")
	w.want("200", "POST "+upload, list)
	w.has(w.want("200", "GET /parts?attributes", "", "x-amz-object-attributes: ETag, ObjectParts").body,
		"<PartsCount>1</PartsCount>", "<Size>2</Size>", "<IsTruncated>false")
	w.has(w.want("200", "GET /parts?attributes", "", "x-amz-object-attributes: ObjectParts", "x-amz-max-parts: 0").body,
		"<IsTruncated>true")
}

func testBucketRegion(w *wire) {
	name := "<Name>" + w.bucket + "</Name>"
	w.bucket = ""
	w.has(w.want("200", "GET ?bucket-region="+DefaultRegion, "").body, name)
	if r := w.want("200", "GET ?bucket-region=mars-1", ""); strings.Contains(r.body, name) {
		w.Errorf("the filter by region has no effect: %s", r.body)
	}
}
