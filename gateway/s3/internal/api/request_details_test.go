package api

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"

	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/zephtest"
)

func TestDetails(t *testing.T) {
	base := serve(t)
	for name, test := range map[string]func(*wire){
		"v2-headers": testV2Headers, "v2-urls": testV2URLs, "signed-forms": testSignedForms, "listings": testListings,
		"storage-classes": testStorageClasses, "part-checksums": testPartChecksums, "create-again": testCreateAgain,
		"default-retention": testDefaultRetention, "unconfigured": testUnconfigured, "health": testHealth,
		"responses": testResponses, "transitions": testTransitions, "long-keys": testLongKeys,
		"expect": testExpect, "form-limits": testFormLimits, "presigned-hash": testPresignedHash,
		"initiator": testInitiator,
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

// signV2 returns the version 2 signature of a string to sign, given as its lines.
func signV2(lines ...string) string {
	mac := hmac.New(sha1.New, []byte(testSecret))
	io.WriteString(mac, strings.Join(lines, "\n"))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

func testV2Headers(w *wire) {
	now, path := time.Now().UTC().Format(http.TimeFormat), "/"+w.bucket
	date := "Date: " + now
	by := func(user string, lines ...string) string {
		return "Authorization: AWS " + user + ":" + signV2(lines...)
	}
	for _, w.virtual = range []bool{false, true} {
		c := w.as(nobody)
		c.want("200", "PUT /a%20b", "hi", date, "Content-Type: text/plain", "X-Amz-Meta-B: 2", "x-amz-meta-a: 1",
			"x-amz-meta-b: 3", by(root, "PUT", "", "text/plain", now, "x-amz-meta-a:1", "x-amz-meta-b:2,3", path+"/a%20b"))
		w.has(w.send("GET /a%20b", "").header.Get("x-amz-meta-b"), "2,3")
		c.want("200", "GET /?versions&prefix=a", "", "x-amz-date: "+now,
			by(root, "GET", "", "", "", "x-amz-date:"+now, path+"/?versions"))
		// Clients disagree on whether newer subresources are part of the string to sign, so both forms are accepted.
		for _, query := range []string{"", "?attributes"} {
			c.want("200", "GET /k?attributes", "", date, "x-amz-object-attributes: ETag",
				by(root, "GET", "", "", now, "x-amz-object-attributes:ETag", path+"/k"+query))
		}
		put := by(root, "PUT", "", "", now, path+"/k")
		c.want("SignatureDoesNotMatch", "PUT /k", "new", date, put, "x-amz-tagging: a=1")
		c.want("SignatureDoesNotMatch", "PUT /k?x-amz-tagging=a", "new", date, put)
		c.want("SignatureDoesNotMatch", "PUT /k?tagging", "new", date, put)
		c.want("RequestTimeTooSkewed", "PUT /k", "new", "Date: Mon, 01 Jan 2001 00:00:00 GMT", put)
		c.want("AccessDenied", "PUT /k", "new", put)
		c.want("AccessDenied", "PUT /k", "new", date, by(alice, "PUT", "", "", now, path+"/k"))
		c.want("InvalidAccessKeyId", "PUT /k", "new", date, by("bob"))
		c.want("InvalidArgument", "PUT /k", "new", date, "Authorization: AWS root")
		hash := "x-amz-content-sha256:" + strings.Repeat("0", 64)
		c.want("XAmzContentSHA256Mismatch", "PUT /k", "new", date, hash, by(root, "PUT", "", "", now, hash, path+"/k"))
	}
	w.intact()
}

func testV2URLs(w *wire) {
	presign := func(left time.Duration, method, kind string, rest ...string) string {
		expires := fmt.Sprint(time.Now().Add(left).Unix())
		signature := signV2(append([]string{method, "", kind, expires}, rest...)...)
		return "AWSAccessKeyId=root&Expires=" + expires + "&Signature=" + url.QueryEscape(signature)
	}
	const year = 365 * 24 * time.Hour
	for _, w.virtual = range []bool{false, true} {
		c, path := w.as(nobody), "/"+w.bucket
		put := "PUT /a?content-type=image/png&x-amz-meta-a=1&" + presign(year, "PUT", "image/png", "x-amz-meta-a:1", path+"/a")
		c.want("200", put, "hi", "Content-Type: image/png", "x-amz-meta-a: 1")
		c.want("200", put, "hi")
		w.has(fmt.Sprint(w.send("HEAD /a", "").header), "[image/png]", "X-Amz-Meta-A:[1]")
		c.want("SignatureDoesNotMatch", put, "hi", "Content-Type: text/html")
		c.want("SignatureDoesNotMatch", put, "hi", "x-amz-meta-a: 2")
		plain := "PUT /k?" + presign(year, "PUT", "", path+"/k")
		c.want("SignatureDoesNotMatch", plain+"&Content-Type=text/html", "new")
		c.want("SignatureDoesNotMatch", plain+"&X-Amz-Copy-Source="+w.bucket+"/a", "")
		c.want("AccessDenied", plain+"&legal-hold", "")
		c.want("AccessDenied", "PUT /k?"+presign(-time.Minute, "PUT", "", path+"/k"), "new")
		version := "&" + presign(year, "GET", "", path+"/k?response-expires=0&versionId=null")
		c.want("200", "GET /k?response-expires=0&versionId=null"+version, "")
		c.want("AccessDenied", "GET /k?response-expires=0%26versionId%3Dnull"+version, "")
		c.want("200", "GET /?list-type=2&prefix=a&"+presign(year, "GET", "", path+"/"), "")
	}
	w.intact()
}

func testPresignedHash(w *wire) {
	const hash = "X-Amz-Content-Sha256=8f434346648f6b96df89dda901c5176b10a6d83961dd3c1ac88b59b2dc327aa4" // of "hi"
	w.presign = true
	w.want("XAmzContentSHA256Mismatch", "PUT /k?"+hash, "ho")
	w.want("200", "PUT /a?"+hash, "hi")
	w.intact()
}

func testInitiator(w *wire) {
	const upload = `{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"ARN/*"}`
	w.policy(upload)
	guest := w.as(alice)
	own, other := "/a?uploadId="+guest.begin("a"), "/a?uploadId="+w.begin("a")
	guest.want("AccessDenied", "GET "+other, "")
	guest.want("AccessDenied", "DELETE "+other, "")
	w.as(nobody).want("AccessDenied", "DELETE "+own, "")
	w.policy(upload, `{"Effect":"Deny","Principal":"*","Action":"s3:AbortMultipartUpload","Resource":"ARN/*"}`)
	guest.want("200", "GET "+own, "")
	guest.want("AccessDenied", "DELETE "+own, "")
	w.want("204", "DELETE /?policy", "")
	guest.want("AccessDenied", "GET "+own, "")
	w.policy(upload)
	guest.want("204", "DELETE "+own, "")
}

func testFormLimits(w *wire) {
	w.policy(allowAll)
	post := func(result, header string, fields ...string) {
		w.Helper()
		w.as(nobody).want(result, "POST /", string(formBytes(fields...)), formType, header)
	}
	// A POST form's signature does not cover the HTTP headers, so headers must not override the form's fields.
	post("204", classHeader+": STANDARD", "key=a", classHeader+"=GLACIER", "file=1")
	w.has(w.send("HEAD /a", "").header.Get(classHeader), "GLACIER")
	post("InvalidArgument", "Accept: */*", "key=k", "acl=private", "x-amz-acl=public-read", "file=1")

	var used atomic.Int64
	used.Store(maxFormDisk - 1)
	for extra, fits := range []bool{true, true, false} {
		form := formBytes("file=" + strings.Repeat("x", fileMemory+extra))
		_, file, err := readForm(bytes.NewReader(form), "cut", &used, func() error { return nil })
		if err == nil {
			w.must(file.Close())
		}
		if (err == nil) != fits || used.Load() != maxFormDisk-1 {
			w.Errorf("%d bytes on disk: got %v, and %d bytes remain free", extra, err, maxFormDisk-used.Load())
		}
	}
}

// formBytes returns a form with the boundary "cut". A field named file gets the file name a.txt.
func formBytes(fields ...string) []byte {
	var body bytes.Buffer
	form := multipart.NewWriter(&body) // writes to a buffer cannot fail
	_ = form.SetBoundary("cut")
	for _, f := range fields {
		if name, value, _ := strings.Cut(f, "="); name == "file" {
			file, _ := form.CreateFormFile(name, "a.txt")
			_, _ = io.WriteString(file, value)
		} else {
			_ = form.WriteField(name, value)
		}
	}
	_ = form.Close()
	return body.Bytes()
}

const formType = "Content-Type: multipart/form-data; boundary=cut"

func testSignedForms(w *wire) {
	policy := func(expiration, more string) string {
		return base64.StdEncoding.EncodeToString([]byte(`{"expiration":"` + expiration + `-01-01T00:00:00Z","conditions":[` +
			`{"bucket":"` + w.bucket + `"},["Starts-With","$key","up/a"],["content-length-range",1,2000000]` + more + `]}`))
	}
	v2 := func(expiration string) []string {
		p := policy(expiration, "")
		return []string{"AWSAccessKeyId=root", "policy=" + p, "signature=" + signV2(p)}
	}
	v4 := func(expiration string) []string { // signed long ago, for another region
		at := time.Now().UTC().AddDate(0, 0, -3)
		p := policy(expiration, `,["starts-with","$x-amz-algorithm",""],["starts-with","$x-amz-date",""],`+
			`["starts-with","$x-amz-credential",""]`)
		return []string{
			"x-amz-algorithm=AWS4-HMAC-SHA256", "x-amz-date=" + at.Format("20060102T150405Z"),
			"x-amz-credential=" + signer.GetCredential(root, "mars-1", at, "s3"), "policy=" + p,
			"x-amz-signature=" + signer.PostPresignSignatureV4(p, at, testSecret, "mars-1"),
		}
	}
	post := func(result string, signature []string, fields ...string) {
		w.Helper()
		w.as(nobody).want(result, "POST /", string(formBytes(append(signature, fields...)...)), formType)
	}
	for i, sign := range []func(string) []string{v2, v4} {
		large := strings.Repeat(fmt.Sprint(i), fileMemory+1)
		post("204", sign("2200"), "key=up/${filename}", "file="+large, "submit=Upload")
		if got := w.send("GET /up/a.txt", "").body; got != large {
			w.Errorf("the object has %d bytes, want %d", len(got), len(large))
		}
		post("AccessDenied", sign("2001"), "key=up/a", "file=new")
		post("AccessDenied", sign("2200"), "key=k", "file=new")
		post("AccessDenied", sign("2200"), "key=up/a", "x-amz-meta-a=1", "file=new")
		post("EntityTooSmall", sign("2200"), "key=up/a", "file=")
		fields := sign("2200")
		fields[len(fields)-1] += "0"
		post("SignatureDoesNotMatch", fields, "key=up/a", "file=new")
		post("InvalidArgument", fields[:len(fields)-1], "key=up/a", "file=new")
	}
	truncated := strings.TrimSuffix(string(formBytes("key=k", "file=new")), "\r\n--cut--\r\n")
	w.as(nobody).want("MalformedPOSTRequest", "POST /", truncated, formType)
	w.intact()

	w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"ARN/*"}`)
	created := w.as(nobody).want("201", "POST /", string(formBytes("key=a", "success_action_status=201", "file=1")), formType)
	w.has(created.body, "<PostResponse><Location>", "<Key>a</Key>")
	w.want("200", "GET /?bucket=b&key=a&etag=1", "")
	stay := w.as(nobody)
	stay.client = &http.Client{Transport: w.client.Transport}
	stay.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	moved := stay.want("303", "POST /", string(formBytes("key=a", "success_action_redirect=/done", "file=1")), formType)
	w.has(moved.header.Get("Location"), "/done?bucket="+w.bucket+"&key=a&etag=%22")

	// PutObject stores a multipart form body verbatim, without parsing it.
	form := string(formBytes("file=data"))
	w.want("200", "PUT /form", form, formType)
	w.has(w.send("GET /form", "").body, form)
}

func testListings(w *wire) {
	w.has(w.want("200", "GET /", "").body, "<Prefix></Prefix>", "<Marker></Marker>")
	w.has(w.want("200", "GET /?list-type=2&continuation-token=", "").body, "<Prefix></Prefix>", "<ContinuationToken></")
	w.want("200", "PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	w.want("204", "DELETE /k", "")
	w.want("200", "PUT /k", "")
	w.want("200", "PUT /l%20m+", "")
	doc := w.want("200", "GET /?versions&encoding-type=url", "").body
	w.has(doc, "<Key>l%20m%2B</Key>", "<KeyMarker></KeyMarker>")
	order := regexp.MustCompile("<(Version|DeleteMarker)>").FindAllString(doc, -1)
	w.has(strings.Join(order, ""), "<Version><DeleteMarker><Version><Version>")
}

func testStorageClasses(w *wire) {
	const class = classHeader + ": GLACIER"
	w.want("InvalidStorageClass", "PUT /k", "new", classHeader+": COLD")
	w.post("InvalidStorageClass", "key=k", classHeader+"=COLD")
	w.want("200", "PUT /put", "hi", class)
	w.post("204", "key=posted", classHeader+"=GLACIER")
	w.want("200", "PUT /k", "", w.source("k"), class)
	w.want("200", "PUT /copy", "", w.source("k"))
	upload := "/parts?uploadId=" + w.element(w.want("200", "POST /parts?uploads", "", class).body, "UploadId")
	for _, line := range []string{"GET /?prefix=put", "GET /?versions&prefix=put", "GET /?uploads", "GET " + upload} {
		w.has(w.want("200", line, "").body, "<StorageClass>GLACIER<")
	}
	w.complete(upload, "")
	for key, want := range map[string]string{"put": "GLACIER", "posted": "GLACIER", "k": "GLACIER", "parts": "GLACIER", "copy": "STANDARD"} {
		w.has(w.want("200", "GET /"+key, "").header.Get(classHeader), want)
		w.has(w.want("200", "GET /"+key+"?attributes", "", "x-amz-object-attributes: StorageClass").body, want)
	}
	w.intact()
}

// complete uploads "hi" as the only part of an upload, and completes it. more is added to the part's XML element.
func (w *wire) complete(upload, more string, headers ...string) {
	etag := w.want("200", "PUT "+upload+"&partNumber=1", "hi", headers...).header.Get("ETag")
	w.want("200", "POST "+upload, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag>"+more+
		"</Part></CompleteMultipartUpload>")
}

func testPartChecksums(w *wire) {
	const sum = "2JMqrA=="
	for _, encryption := range []string{"", "AES256"} {
		begun := w.want("200", "POST /p?uploads", "", "x-amz-checksum-algorithm: CRC32", sseHeader+": "+encryption)
		w.complete("/p?uploadId="+w.element(begun.body, "UploadId"), "<ChecksumCRC32>"+sum+"</ChecksumCRC32>",
			"x-amz-checksum-crc32: "+sum)
		w.has(fmt.Sprint(w.want("206", "GET /p?partNumber=1", "", "x-amz-checksum-mode: ENABLED").header),
			"Crc32:["+sum+"]", "[COMPOSITE]")
		w.has(w.want("200", "GET /p", "", "x-amz-checksum-mode: ENABLED").header.Get("x-amz-checksum-crc32"), "-1")
	}
}

func testCreateAgain(w *wire) {
	w.want("200", "PUT /", "")
	w.want("BucketAlreadyOwnedByYou", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	w.want("BucketAlreadyOwnedByYou", "PUT /", "", "x-amz-object-ownership: ObjectWriter")
	w.intact()
	w.bucket += "-public"
	for range 2 {
		w.want("200", "PUT /", "", "x-amz-object-ownership: ObjectWriter", "x-amz-acl: public-read")
	}
	w.as(nobody).want("200", "GET /", "")
	w.want("200", "PUT /", "")
	w.as(nobody).want("AccessDenied", "GET /", "")
	w.want("200", "PUT /", "", "x-amz-object-ownership: ObjectWriter", "x-amz-acl: authenticated-read")
	w.as(alice).want("200", "GET /", "")
	w.want("200", "PUT /?publicAccessBlock", "<"+publicBlockElement+"><BlockPublicAcls>true</BlockPublicAcls></"+
		publicBlockElement+">")
	w.want("AccessDenied", "PUT /", "", "x-amz-object-ownership: ObjectWriter", "x-amz-acl: public-read")
}

func testDefaultRetention(w *wire) {
	w.bucket += "-locked"
	w.want("200", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	if doc := w.want("200", "GET /?object-lock", "").body; strings.Contains(doc, "Rule") {
		w.Errorf("a bucket without a default retention has %s", doc)
	}
	put := func() string { return w.want("200", "PUT /k", "").header.Get("x-amz-version-id") }
	first, second := put(), put()
	w.want("200", "PUT /?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"+
		"<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
	w.want("AccessDenied", "DELETE /k?versionId="+put(), "")
	w.want("204", "DELETE /k?versionId="+first, "")
	w.want("200", "POST /?delete", "<Delete><Object><Key>k</Key><VersionId>"+second+"</VersionId></Object></Delete>")
}

func testUnconfigured(w *wire) {
	for line, result := range map[string]string{
		"GET /?accelerate": "200", "GET /?logging": "200", "GET /?notification": "200", "GET /?requestPayment": "200",
		"GET /?website": "NoSuchWebsiteConfiguration", "GET /?replication": "ReplicationConfigurationNotFoundError",
		"GET /?cors": "NoSuchCORSConfiguration", "GET /?object-lock": "ObjectLockConfigurationNotFoundError",
		"GET /?tagging": "NoSuchTagSet", "DELETE /?website": "204", "DELETE /?replication": "204",
	} {
		w.want(result, line, "")
		w.as(alice).want("AccessDenied", line, "")
	}
	w.has(w.send("GET /?requestPayment", "").body, "<Payer>BucketOwner</Payer>")
	w.want("NotImplemented", "PUT /?logging", "<BucketLoggingStatus/>")
	w.intact()
}

func testHealth(w *wire) {
	w.bucket = "minio"
	for _, check := range []string{"live", "ready", "cluster", "cluster/read"} {
		w.as(nobody).want("200", "GET /health/"+check, "")
	}
	w.want("NoSuchBucket", "GET /health/live", "")
}

func TestHealthWithoutOSDs(t *testing.T) {
	cluster := zephtest.Start(t, 1, 1)
	pool := cluster.Pool("s3")
	m, err := cluster.Client().Map(t.Context(), client.MapOptions{Fresh: true})
	if err == nil {
		m, err = placement.Imagine(m, "osd down 0")
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := checkPGs(m, pool.ID()); err == nil || !strings.Contains(err.Error(), "too few OSDs") {
		t.Errorf("got %v", err)
	}
	if err := pool.Client().RemovePool(t.Context(), "s3"); err != nil {
		t.Fatal(err)
	}
	cluster.Pool("s3") // the gateway does not serve a new pool with its pool's name
	if h := checkPool(&kms{pool: pool}); h.ready == nil || h.read == nil || h.write == nil {
		t.Errorf("a missing pool has the health %+v", h)
	}
}

func testResponses(w *wire) {
	etag := w.want("200", "PUT /k", "", "x-amz-tagging: d=&c=&b=&a=&e=", "Cache-Control: max-age=1").header.Get("ETag")
	keys := regexp.MustCompile("<Key>(.)").FindAllString(w.send("GET /k?tagging", "").body, -1)
	w.has(strings.ReplaceAll(strings.Join(keys, ""), "<Key>", ""), "abcde")
	w.has(fmt.Sprint(w.want("304", "GET /k", "", "If-None-Match: "+etag).header), etag, "max-age=1", "Last-Modified")
	for _, line := range []string{"HEAD /k", "GET /k", "GET /", "GET /missing", "PUT /a"} {
		if h := w.send(line, "").header; len(h.Values("x-amz-request-id")) != 1 || len(h.Values("x-amz-id-2")) != 1 {
			w.Errorf("%s: want one of each request ID, got %v", line, h)
		}
	}
	w.want("BadRequest", "PUT /k", "", "x-amz-tagging: a&b&c&d&e&f&g&h&i&j&k")
	w.want("PreconditionFailed", "PUT /copy", "", w.source("k"), "x-amz-copy-source-if-none-match: "+etag)
}

func testTransitions(w *wire) {
	move := func(kind, when, class string) string {
		return "<" + kind + "Transition>" + when + "<StorageClass>" + class + "</StorageClass></" + kind + "Transition>"
	}
	put := func(result string, actions ...string) {
		w.Helper()
		w.want(result, "PUT /?lifecycle", "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>"+
			strings.Join(actions, "")+"</Rule></LifecycleConfiguration>", minimumSizeHeader+": "+minimumSizes[1])
	}
	put("InvalidArgument", move("", "<Days>1</Days>", "STANDARD_IA"))
	put("InvalidArgument", move("", "<Date>2030-01-01T01:00:00Z</Date>", "GLACIER"))
	put("MalformedXML", move("", "<Days>1</Days>", "STANDARD"))
	put("MalformedXML", move("NoncurrentVersion", "", "GLACIER"))
	actions := []string{
		move("", "<Days>60</Days>", "GLACIER"), move("", "<Days>30</Days>", "STANDARD_IA"),
		move("NoncurrentVersion", "<NoncurrentDays>1</NoncurrentDays>", "DEEP_ARCHIVE"),
	}
	put("200", actions...)
	w.has(w.send("GET /?lifecycle", "").body, actions...)
	w.want("200", "PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	w.want("200", "PUT /k", strings.Repeat("x", smallObject))
	w.want("200", "PUT /small", "x")
	for _, step := range []struct {
		days    int
		classes string // expected storage classes of both versions of "k", then of "small"
	}{{10, "STANDARD DEEP_ARCHIVE STANDARD"}, {40, "STANDARD_IA DEEP_ARCHIVE STANDARD"}, {70, "GLACIER DEEP_ARCHIVE GLACIER"}} {
		p := pass{store: w.server.backend.store, bucket: w.bucket, now: time.Now().AddDate(0, 0, step.days)}
		if err := p.run(w.Context()); err != nil {
			w.Fatal(err)
		}
		got := regexp.MustCompile(`<StorageClass>\w+`).FindAllString(w.send("GET /?versions", "").body, -1)
		if got := strings.ReplaceAll(strings.Join(got, " "), "<StorageClass>", ""); got != step.classes {
			w.Errorf("after %d days: got %s, want %s", step.days, got, step.classes)
		}
	}
}

func testLongKeys(w *wire) {
	w.bucket += "-versioned"
	w.want("200", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	key := strings.Repeat("%C3%A4", 512)
	w.want("KeyTooLongError", "PUT /"+key+"x", "")
	first := w.want("200", "PUT /"+key, "first").header.Get("x-amz-version-id")
	upload := "/" + key + "?uploadId=" + w.begin(key)
	w.has(w.send("GET /?uploads&encoding-type=url", "").body, key)
	w.complete(upload, "")
	second := w.want("200", "GET /"+key, "").header.Get("x-amz-version-id")
	w.has(w.send("GET /?versions&key-marker="+key+"&version-id-marker="+second, "").body, "<VersionId>"+first)
	w.want("204", "DELETE /"+key+"?versionId="+second, "")
	w.has(w.send("GET /"+key, "").body, "first")
	w.want("BucketNotEmpty", "DELETE /", "")
	w.want("204", "DELETE /"+key+"?versionId="+first, "")
	w.want("204", "DELETE /", "")
}

func testExpect(w *wire) {
	var continued atomic.Bool
	c := *w.client
	c.Transport = tracing{c.Transport, &httptrace.ClientTrace{Got100Continue: func() { continued.Store(true) }}}
	w.client = &c
	const expect = "Expect: 100-continue"
	large := strings.Repeat("x", dryRunFrom)
	w.as(nobody).want("AccessDenied", "PUT /k", "new", expect)
	w.as(alice).want("AccessDenied", "PUT /k", large, expect)
	w.want("InvalidStorageClass", "PUT /k", large, expect, classHeader+": COLD")
	if continued.Load() {
		w.Error("the server asked for the body of a request that it rejected")
	}
	w.intact()
	w.want("200", "PUT /large", large, expect, "If-None-Match: *")
	w.presign = true
	w.want("200", "PUT /k?tagging", "<Tagging><TagSet/></Tagging>", expect)
	if !continued.Load() {
		w.Error("the server did not ask for the body")
	}
}

// tracing is a transport that traces its requests.
type tracing struct {
	http.RoundTripper
	trace *httptrace.ClientTrace
}

func (t tracing) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.RoundTripper.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), t.trace)))
}

func FuzzForm(f *testing.F) {
	f.Add(formBytes("key=${filename}", "X-Amz-Meta-A=1", "x-amz-meta-a=2", "file=data", "submit=1"))
	f.Add(formBytes("file=1", "file=2"))
	f.Fuzz(func(t *testing.T, body []byte) {
		fields, file, err := readForm(bytes.NewReader(body), "cut", new(atomic.Int64), func() error { return nil })
		if err != nil {
			return
		}
		defer file.Close()
		data, err := io.ReadAll(file)
		if err != nil || int64(len(data)) != file.size || !bytes.Contains(body, data) {
			t.Errorf("got a file of %d bytes with %q, %v", file.size, data, err)
		}
		for name := range fields {
			if name == "file" || name != strings.ToLower(name) {
				t.Errorf("got the field %q", name)
			}
		}
	})
}

// FuzzFormPolicy checks that lowerOperators does not change the meaning of a policy that is already valid.
func FuzzFormPolicy(f *testing.F) {
	for _, operator := range []string{"eq", "EQ", `\u0065q`, `\u006A`} {
		f.Add(`{"expiration":"2200-01-01T00:00:00Z","conditions":[{"bucket":"b"},["`+operator+`","$key","K"]]}`, "K")
	}
	f.Fuzz(func(t *testing.T, doc, key string) {
		allows := func(encoded string) (valid, allowed bool) {
			p, err := auth.ParsePOSTPolicyBase64(encoded)
			return err == nil, err == nil && p.Evaluate(auth.PostPolicyEvalInput{Bucket: "b", Key: key}) == nil
		}
		encoded := base64.StdEncoding.EncodeToString([]byte(doc))
		valid, before := allows(encoded)
		if _, after := allows(lowerOperators(encoded)); valid && before != after {
			t.Errorf("the result changed from %v to %v", before, after)
		}
	})
}

func FuzzAuthorizationV2(f *testing.F) {
	f.Add("AWS a:b:c")
	f.Add("AWS :")
	f.Fuzz(func(t *testing.T, header string) {
		key, signature, err := parseAuthorizationV2(header)
		if err == nil && (key == "" || signature == "" || !strings.Contains(header, key+":"+signature)) {
			t.Errorf("got %q and %q", key, signature)
		}
	})
}
