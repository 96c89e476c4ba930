package api

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
)

const (
	withS3      = sseHeader + ": " + modeS3
	withKMS     = sseHeader + ": " + modeKMS
	testKMSKey  = kmsKeyHeader + ": arn:aws:kms:eu-west-1:123456789012:key/app"
	testContext = contextHeader + ": eyJhIjoiYiJ9" // {"a":"b"}

	customerKey = "a customer's key of 32 bytes !!!"
	otherKey    = "another customer's key, 32 bytes"
)

// customer returns the SSE-C headers for a key.
func customer(prefix, key string) []string {
	return []string{
		prefix + "algorithm: AES256", prefix + "key: " + base64.StdEncoding.EncodeToString([]byte(key)),
		prefix + "key-MD5: " + keyMD5([]byte(key)),
	}
}

// sseMode holds the headers that write, read and copy an object in one mode of encryption.
type sseMode struct {
	name                string
	write, read, source []string
}

var sseModes = []sseMode{
	{name: "s3", write: []string{withS3}},
	{name: "kms", write: []string{withKMS, testKMSKey, testContext, bucketKeyHeader + ": true"}},
	{"customer", customer(customerPrefix, customerKey), customer(customerPrefix, customerKey),
		customer(sourcePrefix, customerKey)},
	{name: "plain"},
}

// secretMarker appears throughout the data of secretText.
const secretMarker = "top secret"

// secretText returns n bytes of text with embedded offsets, so that a read from the wrong offset is detected.
func secretText(n int) string {
	var b strings.Builder
	for b.Len() < n {
		fmt.Fprintf(&b, "%s %d,", secretMarker, b.Len())
	}
	return b.String()[:n]
}

func crc32Of(data string) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(data))))
}

// TestEncryption runs tests over HTTPS, against one server that has the KMS key "app". Each test has its own bucket.
func TestEncryption(t *testing.T) {
	base := serve(t)
	plain := base.client
	base.T, base.bucket = t, "none"
	base.useTLS()
	_, err := base.server.backend.kms.key(t.Context(), "app", true)
	base.must(err)
	for name, test := range map[string]func(*wire){
		"objects": testEncryptedObjects, "copies": testEncryptedCopies, "parts": testEncryptedParts,
		"defaults": testBucketEncryption, "inputs": testEncryptionInputs, "secrecy": testSecrecy,
		"tampering": testTampering,
		"http": func(w *wire) {
			w.client = plain
			w.has(w.want("InvalidArgument", "PUT /k", "x", customer(customerPrefix, customerKey)...).body,
				"secure connection")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := base
			w.T, w.bucket = t, name
			w.want("200", "PUT /", "")
			test(&w)
		})
	}
}

func (w *wire) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// useTLS adds a TLS listener to the server, and sends all further requests to it.
func (w *wire) useTLS() {
	donor := httptest.NewTLSServer(nil) // provides a certificate, and a client configuration that trusts it
	donor.Close()
	l, err := tls.Listen("tcp", "127.0.0.1:0", donor.TLS)
	w.must(err)
	w.want("NoSuchBucket", "GET /", "") // wait for the server to finish starting
	go w.server.app.Server().Serve(watchingListener{l})
	dialer := &tls.Dialer{Config: donor.Client().Transport.(*http.Transport).TLSClientConfig}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", l.Addr().String())
	}
	w.client = &http.Client{Transport: &http.Transport{DialContext: dial}}
	w.Cleanup(w.client.CloseIdleConnections)
}

// reports checks that a response's encryption headers match exactly the encryption that the given request headers ask
// for.
func (w *wire) reports(r reply, headers ...string) reply {
	w.Helper()
	for _, name := range []string{sseHeader, kmsKeyHeader, bucketKeyHeader, customerPrefix + "key-MD5"} {
		want := ""
		for _, h := range headers {
			if value, ok := strings.CutPrefix(h, name+": "); ok {
				want = value
			}
		}
		if got := r.header.Get(name); got != want {
			w.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	return r
}

// holds checks an object's data and encryption.
func (w *wire) holds(path, data string, m sseMode) reply {
	w.Helper()
	r := w.reports(w.want("200", "GET "+path, "", append(m.read, "x-amz-checksum-mode: ENABLED")...), m.write...)
	if r.body != data {
		w.Errorf("%s in mode %s has %d bytes %.30q, want %d bytes %.30q", path, m.name, len(r.body), r.body,
			len(data), data)
	}
	return r
}

// ranges checks a range read between every pair of the given positions, which must be in ascending order.
func (w *wire) ranges(path, data string, m sseMode, positions ...int) {
	w.Helper()
	for i, from := range positions {
		for _, to := range positions[i:] {
			r := w.want("206", "GET "+path, "", append(m.read, fmt.Sprintf("Range: bytes=%d-%d", from, to))...)
			if r.body != data[from:to+1] {
				w.Errorf("bytes %d-%d of %s in mode %s are %.30q", from, to, path, m.name, r.body)
			}
		}
	}
}

func testEncryptedObjects(w *wire) {
	w.want("200", "PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	for _, m := range sseModes[:3] {
		versions := map[string]string{}
		for _, size := range []int{0, 1, packageData, packageData + 1, 3*packageData + 7} {
			data := secretText(size)
			r := w.reports(w.want("200", "PUT /k", data, append(m.write, "x-amz-checksum-crc32: "+crc32Of(data))...),
				m.write...)
			versions[r.header.Get("x-amz-version-id")] = data
			isMD5 := r.header.Get("ETag") == fmt.Sprintf(`"%x"`, md5.Sum([]byte(data)))
			if isMD5 != (m.name == "s3") && size > 0 {
				w.Errorf("mode %s: the ETag is the MD5 of the data: %v", m.name, isMD5)
			}
			w.has(w.want("200", "GET /", "").body, fmt.Sprintf("<Size>%d</Size>", size))
			w.has(w.want("200", "GET /k?attributes", "",
				append(m.read, "x-amz-object-attributes: Checksum,ObjectSize")...).body,
				crc32Of(data), fmt.Sprintf(">%d<", size))
			w.want("BadDigest", "PUT /k", data, append(m.write, "x-amz-checksum-crc32: AAAAAQ==")...)
		}
		for id, data := range versions {
			w.has(w.holds("/k?versionId="+id, data, m).header.Get("x-amz-checksum-crc32"), crc32Of(data))
		}
		w.reports(w.want("200", "HEAD /k", "", m.read...), m.write...)
		w.ranges("/k", secretText(3*packageData+7), m, 0, packageData-1, packageData, 2*packageData+5, 3*packageData+6)

		fields, query := []string{"key=form"}, url.Values{}
		for _, h := range m.write {
			name, value, _ := strings.Cut(h, ": ")
			fields = append(fields, name+"="+value)
			query.Set(name, value)
		}
		w.post("204", fields...)
		w.holds("/form", "posted", m)
		presigned := *w
		presigned.presign = true
		presigned.want("200", "PUT /link?"+query.Encode(), "linked")
		presigned.holds("/link", "linked", m)
	}
}

func testEncryptedCopies(w *wire) {
	data := secretText(packageData + 10)
	for _, from := range sseModes {
		for _, to := range sseModes {
			w.want("200", "PUT /a", data, from.write...)
			headers := slices.Concat(from.source, to.write, []string{w.source("a")})
			w.reports(w.want("200", "PUT /b", "", headers...), to.write...)
			w.holds("/b", data, to)
			// Copying an object onto itself changes its encryption, or leaves the data in place if the encryption is
			// the same.
			if to.name == "plain" {
				headers = append(headers, "x-amz-metadata-directive: REPLACE")
				if from.name != "plain" { // editing the metadata must not decrypt the object
					to = sseModes[0]
				}
			}
			w.reports(w.want("200", "PUT /a", "", headers...), to.write...)
			w.holds("/a", data, to)
		}
	}
}

var uploadID = regexp.MustCompile(`<UploadId>(\w+)`)

// multipart uploads the object /mp. Its first part is the data, and its second is bytes 3-9 of the object /source.
func (w *wire) multipart(m sseMode, data string, source sseMode) {
	w.Helper()
	r := w.reports(w.want("200", "POST /mp?uploads", "", append(m.write, "x-amz-checksum-algorithm: CRC32")...),
		m.write...)
	path := "/mp?uploadId=" + uploadID.FindStringSubmatch(r.body)[1]
	first := w.reports(w.want("200", "PUT "+path+"&partNumber=2", data,
		append(m.read, "x-amz-checksum-crc32: "+crc32Of(data))...), m.write...)
	second := w.reports(w.want("200", "PUT "+path+"&partNumber=5", "",
		slices.Concat(m.read, source.source, []string{w.source("source"), "x-amz-copy-source-range: bytes=3-9"})...),
		m.write...)
	w.has(w.want("200", "GET "+path, "", m.read...).body, crc32Of(data), "<Size>7</Size>")
	const part = "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag><ChecksumCRC32>%s</ChecksumCRC32></Part>"
	list := fmt.Sprintf("<CompleteMultipartUpload>"+part+part+"</CompleteMultipartUpload>", 2,
		first.header.Get("ETag"), crc32Of(data),
		5, regexp.MustCompile(`[0-9a-f]{32}`).FindString(second.body), crc32Of(secretMarker[3:]))
	w.want("InvalidRequest", "PUT "+path+"&partNumber=1", "x", withKMS, kmsKeyHeader+": other")
	if m.read != nil {
		w.want("InvalidRequest", "PUT "+path+"&partNumber=1", "x")
		w.want("InvalidArgument", "PUT "+path+"&partNumber=1", "x", customer(customerPrefix, otherKey)...)
		w.want("InvalidRequest", "POST "+path, list)
	}
	done := w.reports(w.want("200", "POST "+path, list, m.read...), m.write...)
	if again := w.reports(w.want("200", "POST "+path, list, m.read...), m.write...); again.body != done.body {
		w.Errorf("the first completion returned %s, and the second %s", done.body, again.body)
	}
}

func testEncryptedParts(w *wire) {
	const size = 5<<20 + 3
	first := secretText(size)
	data := first + secretMarker[3:]
	for i, m := range sseModes[:3] {
		source := sseModes[(i+1)%3]
		w.want("200", "PUT /source", secretText(100), source.write...)
		w.multipart(m, first, source)
		w.has(w.holds("/mp", data, m).header.Get("x-amz-checksum-crc32"), "==-2")
		w.ranges("/mp", data, m, size-packageData, size-1, size, size+6)
		if r := w.want("206", "GET /mp?partNumber=2", "", m.read...); r.body != data[size:] {
			w.Errorf("the second part is %q", r.body)
		}
		w.has(w.want("200", "GET /mp?attributes", "", append(m.read, "x-amz-object-attributes: ObjectParts")...).body,
			crc32Of(first))
	}

	// Without checksums, completing an SSE-C upload needs no key.
	m := sseModes[2]
	path := "/mp?uploadId=" + uploadID.FindStringSubmatch(w.want("200", "POST /mp?uploads", "", m.write...).body)[1]
	etag := w.want("200", "PUT "+path+"&partNumber=1", "part", m.read...).header.Get("ETag")
	w.want("200", "PUT "+path+"&partNumber=1", "part", m.read...) // a late retry keeps the ETag
	w.want("200", "POST "+path, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+
		"</ETag></Part></CompleteMultipartUpload>")
	w.holds("/mp", "part", m)
}

func encryptionDocument(rule string) string {
	return "<ServerSideEncryptionConfiguration><Rule>" + rule + "</Rule></ServerSideEncryptionConfiguration>"
}

func byDefault(algorithm, more string) string {
	return "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>" + algorithm + "</SSEAlgorithm>" + more +
		"</ApplyServerSideEncryptionByDefault>"
}

func testBucketEncryption(w *wire) {
	const missing = "ServerSideEncryptionConfigurationNotFoundError"
	w.want(missing, "GET /?encryption", "")
	for rule, result := range map[string]string{
		"": "MalformedXML", byDefault("DES", ""): "MalformedXML", byDefault(modeDSSE, ""): "NotImplemented",
		byDefault(modeS3, "<KMSMasterKeyID>app</KMSMasterKeyID>"):                                  "InvalidArgument",
		byDefault(modeS3, "") + "<BucketKeyEnabled>maybe</BucketKeyEnabled>":                       "MalformedXML",
		"<BlockedEncryptionTypes><EncryptionType>SSE-S3</EncryptionType></BlockedEncryptionTypes>": "MalformedXML",
	} {
		w.want(result, "PUT /?encryption", encryptionDocument(rule))
	}
	const noBucketKey = "<BucketKeyEnabled>false</BucketKeyEnabled>"
	for rule, headers := range map[string][]string{
		byDefault(modeS3, "") + noBucketKey:  {withS3},
		byDefault(modeKMS, "") + noBucketKey: {withKMS, kmsKeyHeader + ": alias/aws/s3"},
		byDefault(modeKMS, "<KMSMasterKeyID>alias/app</KMSMasterKeyID>") +
			"<BucketKeyEnabled>true</BucketKeyEnabled>": {
			withKMS, kmsKeyHeader + ": alias/app", bucketKeyHeader + ": true",
		},
	} {
		w.want("200", "PUT /?encryption", encryptionDocument(rule))
		w.has(w.want("200", "GET /?encryption", "").body, "<Rule>"+rule+"</Rule>")
		w.reports(w.want("200", "PUT /k", "data"), headers...)
		w.reports(w.want("200", "PUT /copy", "", w.source("k")), headers...)
		w.reports(w.want("200", "POST /k?uploads", ""), headers...)
		w.post("204", "key=form")
		w.holds("/form", "posted", sseMode{write: headers})
		for _, m := range sseModes[:3] { // a request overrides the default
			w.reports(w.want("200", "PUT /other", "data", m.write...), m.write...)
		}
	}
	w.want("200", "PUT /?encryption", encryptionDocument(byDefault(modeKMS, "<KMSMasterKeyID>unknown</KMSMasterKeyID>")+
		"<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>"))
	w.want("KMS.NotFoundException", "PUT /k", "data")
	w.want("AccessDenied", "PUT /k", "data", customer(customerPrefix, customerKey)...)
	for _, method := range []string{"GET", "DELETE"} {
		w.as(alice).want("AccessDenied", method+" /?encryption", "")
	}
	w.as(alice).want("AccessDenied", "PUT /?encryption", encryptionDocument(byDefault(modeS3, "")))
	w.want("204", "DELETE /?encryption", "")
	w.want(missing, "GET /?encryption", "")
	w.reports(w.want("200", "PUT /k", "data"))
}

func testEncryptionInputs(w *wire) {
	w.want("200", "PUT /k", "precious")
	key := customer(customerPrefix, customerKey)
	for result, requests := range map[string][][]string{
		"InvalidArgument": {
			{sseHeader + ": aes:kms"}, {testKMSKey}, {withS3, testKMSKey}, {withS3, testContext}, append(key, withS3),
			{withKMS, contextHeader + ": W10="}, {withKMS, bucketKeyHeader + ": yes"}, key[:2], key[1:],
			{key[0], key[1], customer(customerPrefix, otherKey)[2]}, customer(customerPrefix, "short"),
		},
		"InvalidEncryptionAlgorithmError": {{customerPrefix + "algorithm: DES", key[1], key[2]}},
		"KMS.NotFoundException": {{withKMS, kmsKeyHeader + ": unknown"},
			{withKMS, kmsKeyHeader + ": " + sseS3Key}},
		"NotImplemented": {{sseHeader + ": " + modeDSSE}},
	} {
		for _, headers := range requests {
			w.reports(w.want(result, "PUT /k", "new", headers...))
			w.want(result, "POST /k?uploads", "", headers...)
		}
	}
	w.want("InvalidRequest", "GET /k", "", key...)
	w.want("InvalidArgument", "GET /k", "", withKMS)
	w.reports(w.want("200", "GET /k", "", withS3))
	w.intact()

	w.want("200", "PUT /c", "data", key...)
	for line, more := range map[string][]string{"GET /c": nil, "GET /c?attributes": {"x-amz-object-attributes: ETag"}} {
		w.want("InvalidRequest", line, "", more...)
		w.want("InvalidArgument", line, "", append(more, customer(customerPrefix, otherKey)...)...)
	}
	w.want("400", "HEAD /c", "")
	w.want("InvalidRequest", "PUT /copy", "", w.source("c"))
	w.want("204", "DELETE /c", "")

	w.want("204", "PUT /?policy", `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
		"Resource":"arn:aws:s3:::inputs/*"}]}`)
	w.want("200", "PUT /s3", "data", withS3)
	w.want("200", "PUT /kms", "data", withKMS)
	w.want("InvalidArgument", "GET /s3", "", withS3)
	w.as(nobody).want("200", "GET /s3", "")
	w.as(nobody).want("InvalidArgument", "GET /kms", "")
}

// stored returns the data, xattrs and omaps of all objects in a namespace of the gateway's pool. Since the gateway
// stores binary data in JSON, it also includes the decoded form of everything that looks like base64.
func (w *wire) stored(namespace string) []byte {
	w.Helper()
	pool, err := w.server.backend.kms.pool.Namespace(namespace)
	w.must(err)
	gone := func(err error) bool { return errors.Is(err, client.ErrNotFound) }
	var all []byte
	for info, err := range pool.List(w.Context(), client.ListOptions{}) {
		w.must(err)
		data, _, err := pool.Get(w.Context(), info.Name)
		if gone(err) { // the gateway removes completed uploads in the background
			continue
		}
		w.must(err)
		all = append(all, data...)
		attrs, err := pool.Xattrs(w.Context(), info.Name)
		if !gone(err) {
			w.must(err)
		}
		for _, value := range attrs {
			all = appendDecoded(all, value)
		}
		for row, err := range pool.Omap(w.Context(), info.Name, "") {
			if !gone(err) {
				w.must(err)
			}
			all = appendDecoded(all, row.Value)
		}
	}
	return all
}

var base64Text = regexp.MustCompile(`[A-Za-z0-9+/]{8,}=*`)

func appendDecoded(all, value []byte) []byte {
	all = append(all, value...)
	for _, text := range base64Text.FindAll(value, -1) {
		if inner, err := base64.StdEncoding.AppendDecode(nil, text); err == nil {
			all = appendDecoded(all, inner)
		}
	}
	return all
}

func testSecrecy(w *wire) {
	b, small, large := w.server.backend, secretText(100), secretText(5<<20)
	secrets := map[string]string{
		"plaintext": secretMarker[3:], "a checksum": crc32Of(small), "a part's checksum": crc32Of(large),
		"the SSE-C key": customerKey, "the MD5 of the SSE-C key": keyMD5([]byte(customerKey)),
	}
	for _, m := range sseModes[:3] {
		w.want("200", "PUT /source", small, append(m.write, "x-amz-checksum-crc32: "+crc32Of(small))...)
		w.multipart(m, large, m)
		for _, key := range []string{"source", "mp"} {
			of := subject{bucket: w.bucket, key: key}
			o, err := b.head(of)
			w.must(err)
			var given []byte
			if m.read != nil {
				given = []byte(customerKey)
			}
			k, err := b.openEnvelope(w.Context(), of, &o, given, true)
			w.must(err)
			secrets["the key of "+key] = string(k.secret)
		}
		b.kms.keys.Range(func(name, key any) bool {
			secrets["the key "+name.(string)] = string(key.([]byte))
			return true
		})
		all := append(w.stored(""), w.stored(w.bucket)...)
		for name, secret := range secrets {
			if bytes.Contains(all, []byte(secret)) {
				w.Errorf("mode %s: the pool contains %s", m.name, name)
			}
		}
	}
	// As a control, check that the search does find an unencrypted object.
	w.want("200", "PUT /source", small, "x-amz-checksum-crc32: "+crc32Of(small))
	if all := w.stored(w.bucket); !bytes.Contains(all, []byte(small)) || !bytes.Contains(all, []byte(crc32Of(small))) {
		w.Error("the search misses an unencrypted object")
	}
}

func testTampering(w *wire) {
	const stored = packageData + packageOverhead
	b, ctx, data := w.server.backend, w.Context(), secretText(20*packageData)
	pool, err := b.kms.pool.Namespace(w.bucket)
	w.must(err)
	put := func(key string) (bucket.Object, []byte) {
		w.want("200", "PUT /"+key, data, withKMS, testContext)
		o, err := b.head(subject{bucket: w.bucket, key: key})
		w.must(err)
		stream, _, err := pool.Get(ctx, o.Data)
		w.must(err)
		return o, stream
	}
	other, otherStream := put("other")
	o, stream := put("k")
	second := stream[stored : 2*stored]
	for name, replacement := range map[string][]byte{
		"a flipped bit":            slices.Concat(second[:100], []byte{second[100] ^ 1}, second[101:]),
		"a moved package":          stream[:stored],
		"another object's package": otherStream[stored : 2*stored],
	} {
		_, err := pool.WriteAt(ctx, o.Data, stored, replacement)
		w.must(err)
		w.has(w.want("InternalError", "GET /k", "", fmt.Sprintf("Range: bytes=%d-", packageData+1)).body, "corrupt")
		w.want("InternalError", "PUT /copy", "", w.source("k"))
		// A download that is already in progress fails when it reaches the corrupt data.
		of := subject{bucket: w.bucket, key: "k"}
		k, err := b.openEnvelope(ctx, of, &o, nil, true)
		w.must(err)
		r, err := b.read(of, o, k, 0, o.Size)
		w.must(err)
		if got, err := io.ReadAll(r); err == nil || string(got) != data[:packageData] {
			w.Errorf("%s: read %d bytes, and got the error %v", name, len(got), err)
		}
		w.must(r.Close())
	}
	w.want("NoSuchKey", "GET /copy", "")
	for _, doc := range [][]byte{
		other.Extra[extraEncryption], bytes.Replace(o.Extra[extraEncryption], []byte("eyJh"), []byte("eyJi"), 1),
		[]byte("{}"),
	} {
		w.must(b.edit(subject{bucket: w.bucket, key: "k"}, func(o *bucket.Object) error {
			o.Extra = with(o.Extra, extraEncryption, doc)
			return nil
		}))
		w.has(w.want("InternalError", "GET /k", "").body, "index entry")
	}
}

// TestEncryptedStreamMemory encrypts and decrypts 128 MiB, and expects to allocate no more than a few buffers.
func TestEncryptedStreamMemory(t *testing.T) {
	const size, limit = 128 << 20, 2 << 20
	k := &objectKey{secret: randomKey()}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	stream, _, err := k.encrypt(io.LimitReader(anyBytes{}, size), 0)
	if err != nil {
		t.Fatal(err)
	}
	d := &decrypter{key: k, stored: io.NopCloser(stream), fail: func(err error) error { return err }}
	d.segments, _, _ = segmentsOf([]bucket.Part{{Size: size}}, 0, size)
	n, err := io.Copy(io.Discard, d)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; n != size || err != nil || allocated > limit {
		t.Errorf("copied %d bytes with the error %v, and allocated %d bytes", n, err, allocated)
	}
}

// anyBytes is an endless reader that reports full reads without writing to the buffer.
type anyBytes struct{}

func (anyBytes) Read(p []byte) (int, error) { return len(p), nil }

// TestEncryptBrokenBody checks that a failing request body never turns into a valid, shorter stream.
func TestEncryptBrokenBody(t *testing.T) {
	for _, size := range []int64{0, 1, packageData, packageData + 1} {
		body := io.MultiReader(io.LimitReader(anyBytes{}, size), iotest.ErrReader(io.ErrUnexpectedEOF))
		stream, _, err := (&objectKey{secret: randomKey()}).encrypt(iotest.DataErrReader(body), 0)
		if err == nil {
			_, err = io.Copy(io.Discard, stream)
		}
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("a body that breaks after %d bytes gives the error %v", size, err)
		}
	}
}
