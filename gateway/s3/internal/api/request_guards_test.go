package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"zeph/internal/net/auth"
	"zeph/pkg/client"
)

// entity creates a cluster entity with the given OSD caps, and returns a wire that sends its requests.
func (w *wire) entity(name, osd string) *wire {
	w.cluster.Command(nil, "auth get-or-create",
		client.Args{"name": name, "key": auth.NewKey().Text(), "mon": "allow r", "osd": osd})
	key := NewKey(name)
	key.SecretKey = testSecret
	w.must(w.server.backend.access.keys.Add(w.Context(), key))
	return w.as(key.AccessKey)
}

// testWriteOnly checks that a client without read caps cannot change who may read.
func testWriteOnly(w *wire) {
	const writer = "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"
	blind := w.entity("client.blind", "allow w pool=s3")
	both := w.entity("client.both", "allow r pool=s3, allow w pool=s3")
	for _, c := range []struct{ line, body, result string }{
		{"PUT /?policy", policyOf(w.bucket, strings.Replace(allowAll, "s3:*", "s3:Get*", 1)), "204"},
		{"DELETE /?policy", "", "204"},
		{"PUT /?ownershipControls", writer, "200"},
		{"PUT /?acl&x-amz-acl=public-read", "", "200"},
		{"PUT /k?acl&x-amz-acl=public-read", "", "200"},
		{"PUT /?publicAccessBlock", "<PublicAccessBlockConfiguration/>", "200"},
		{"DELETE /?publicAccessBlock", "", "204"},
		{"DELETE /?ownershipControls", "", "204"},
	} {
		blind.want("AccessDenied", c.line, c.body)
		both.want(c.result, c.line, c.body)
	}
	blind.want("200", "PUT /new", "x")
	blind.bucket += "-own"
	blind.want("AccessDenied", "PUT /", "", ownershipHeader+": ObjectWriter", "x-amz-acl: public-read")
	blind.want("200", "PUT /", "", "x-amz-acl: private")
}

// testIndirectReads checks that a caller who may not read an object cannot learn its ETag or size in another way.
func testIndirectReads(w *wire) {
	guest, etag := w.as(alice), w.want("200", "HEAD /k", "").header.Get("ETag")
	match, complete := "If-Match: "+etag, "POST /k?uploadId="+w.begin("k")
	w.want("200", "PUT /source", "x")
	const others = "PutObject DeleteObject DeleteObjectVersion GetObjectAttributes GetObjectVersionAttributes"
	for _, statements := range [][]string{
		{allowAll, `{"Effect":"Deny","Principal":"*","Action":["s3:GetObject","s3:GetObjectVersion"],"Resource":"ARN/k"}`},
		{allowAlice(strings.Fields(others)...)},
	} {
		w.policy(statements...)
		guest.want("AccessDenied", "GET /k?attributes", "", "x-amz-object-attributes: ETag")
		guest.want("AccessDenied", "GET /k?attributes&versionId=null", "", "x-amz-object-attributes: ETag")
		guest.want("AccessDenied", "PUT /k", "new", match)
		guest.want("AccessDenied", "PUT /k", "", w.source("source"), match)
		guest.want("AccessDenied", complete, completion1(etag), match)
		for _, h := range []string{match, "x-amz-if-match-size: 8", "x-amz-if-match-last-modified-time: 2020-01-01T00:00:00Z"} {
			guest.want("AccessDenied", "DELETE /k", "", h)
			guest.want("AccessDenied", "DELETE /k?versionId=null", "", h)
		}
		for _, condition := range []string{"<ETag>" + etag + "</ETag>", "<Size>8</Size>"} {
			guest.want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key>"+condition+"</Object></Delete>")
		}
		w.intact()
		guest.want("PreconditionFailed", "PUT /k", "new", "If-None-Match: *")
		guest.want("204", "DELETE /k", "", "If-Match: *")
		w.want("200", "PUT /k", "precious")
	}
	w.policy(allowAlice("GetObject", "GetObjectAttributes", "PutObject"))
	guest.want("200", "GET /k?attributes", "", "x-amz-object-attributes: ETag")
	guest.want("200", "PUT /k", "new", match)
}

// completion1 returns the document that completes an upload with only part 1.
func completion1(etag string) string {
	return "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part></CompleteMultipartUpload>"
}

// testEnforcedConditions checks the policies with which AWS's manual enforces conditional writes and deletes.
func testEnforcedConditions(w *wire) {
	guest := w.as(alice)
	statement := func(effect, action, condition string) string {
		return `{"Effect":"` + effect + `","Principal":"*","Action":"s3:` + action + `","Resource":"ARN/*","Condition":{` +
			condition + `}}`
	}
	const creates = `"Bool":{"s3:ObjectCreationOperation":true}`
	parts := statement("Allow", "PutObject", `"Bool":{"s3:ObjectCreationOperation":"false"}`)
	for i, statements := range [][]string{
		{allowAll, statement("Deny", "PutObject", creates+`,"Null":{"s3:if-none-match":true}`)},
		{allowAlice("GetObject"), parts, statement("Allow", "PutObject", `"Null":{"s3:if-none-match":false}`)},
	} {
		w.policy(statements...)
		key := fmt.Sprint("new", i)
		guest.want("AccessDenied", "PUT /"+key, "x")
		guest.want("AccessDenied", "PUT /"+key, "", w.source("k"))
		guest.post("AccessDenied", "key="+key)
		upload := "/" + key + "?uploadId=" + guest.begin(key)
		guest.want("200", "PUT "+upload+"&partNumber=1", "", w.source("k"))
		list := completion1(guest.want("200", "PUT "+upload+"&partNumber=1", "x").header.Get("ETag"))
		guest.want("AccessDenied", "POST "+upload, list)
		guest.want("200", "POST "+upload, list, "If-None-Match: *")
		guest.want("204", "DELETE /other?uploadId="+guest.begin("other"), "")
	}

	// Exempting the start of an upload must not exempt the upload from encryption.
	for _, statements := range [][]string{
		{allowAll, statement("Deny", "PutObject", creates+`,"Null":{"s3:`+sseHeader+`":true}`)},
		{parts, statement("Allow", "PutObject", `"Null":{"s3:if-none-match":false,"s3:`+sseHeader+`":false}`)},
	} {
		w.policy(statements...)
		guest.want("AccessDenied", "POST /sealed?uploads", "")
		guest.want("200", "POST /sealed?uploads", "", withS3)
	}

	w.policy(statement("Allow", "DeleteObject", `"Null":{"s3:if-match":false}`))
	guest.want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key></Object></Delete>")
	guest.want("200", "POST /?delete", "<Delete><Object><Key>k</Key><ETag>*</ETag></Object></Delete>")

	pool, row := w.server.backend.kms.pool, `{"features":["acls"],"last":"`+time.Now().Format(time.RFC3339)+`"}`
	w.must(pool.SetOmap(w.Context(), "runs", map[string][]byte{"run/older": []byte(row)}))
	w.has(w.want("NotImplemented", "PUT /?policy", policyOf(w.bucket, parts)).body, "older release")
	w.must(pool.RemoveOmap(w.Context(), "runs", "run/older"))
}

func testCopySource(w *wire) {
	part := "PUT /copy?partNumber=1&uploadId=" + w.begin("copy")
	for _, key := range []string{"k?versionId=null", "k?versionId=", "k?versionId=7", "?versionId=null", "k?a", "k%3F", "k+"} {
		escaped := url.QueryEscape(key)
		etag := w.want("200", "PUT /"+escaped, key).header.Get("ETag")
		for _, suffix := range []string{"", "?versionId=null"} {
			w.want("200", "PUT /copy", "", w.source(escaped+suffix))
			w.holds("/copy", key, sseMode{})
			w.has(w.want("200", part, "", w.source(escaped+suffix)).body, strings.Trim(etag, `"`))
		}
	}
	w.want("InvalidArgument", "PUT /copy", "", w.source("k?versionId="))
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"ARN/k?*"}`)
	w.as(alice).want("AccessDenied", "PUT /copy", "", w.source("k%3FversionId%3Dnull"))
}

// testMissingLength sends uploads without Content-Length. It writes them by hand, because Go's client adds one.
func testMissingLength(w *wire) {
	w.policy(allowAll)
	for _, path := range []string{"/k", "/k?partNumber=1&uploadId=" + w.begin("k")} {
		req, err := http.NewRequest(http.MethodPut, "http://"+testDomain+"/"+w.bucket+path, nil)
		w.must(err)
		for _, target := range []string{
			req.URL.RequestURI(),
			signer.PreSignV4(*req.Clone(w.Context()), root, testSecret, "", DefaultRegion, 600).URL.RequestURI(),
		} {
			for _, more := range []string{
				"", "Expect: 100-continue\r\n", "Referer: content-length:\r\n",
				"Transfer-Encoding: chunked\r\n\r\n3\r\nnew\r\n0\r\n",
			} {
				conn, err := w.client.Transport.(*http.Transport).DialContext(w.Context(), "", "")
				w.must(err)
				_, err = io.WriteString(conn, "PUT "+target+" HTTP/1.1\r\nHost: "+testDomain+"\r\n"+more+"\r\n")
				w.must(err)
				replies := bufio.NewReader(conn)
				res, err := http.ReadResponse(replies, nil)
				if err == nil && res.StatusCode == http.StatusContinue {
					res, err = http.ReadResponse(replies, nil)
				}
				w.must(err)
				conn.Close()
				// An anonymous upload may be chunked if it is empty. With data, it is longer than announced.
				tooLong := strings.Contains(more, "chunked") && res.StatusCode == http.StatusBadRequest
				if res.StatusCode != http.StatusLengthRequired && !tooLong {
					w.Errorf("PUT %s with %q: %s", target, more, res.Status)
				}
			}
		}
	}
	w.intact()
	w.presign = true
	w.want("200", "PUT /empty", "")
	w.want("200", "PUT /empty", "", "Expect: 100-continue")
}

// testTruncatedBody ends anonymous uploads at each byte of their body. No signature or checksum shows that they are
// incomplete, so only the framing does.
func testTruncatedBody(w *wire) {
	w.policy(allowAll)
	for _, upload := range []struct{ framing, body string }{
		{"Transfer-Encoding: chunked", "3\r\nnew\r\n0\r\n\r\n"},
		{"Transfer-Encoding: chunked", "0\r\n\r\n"},
		{"Content-Length: 3", "new"},
		{"Transfer-Encoding: chunked\r\nx-amz-content-sha256: UNSIGNED-PAYLOAD", "3\r\nnew"},
		{"Transfer-Encoding: chunked\r\nx-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER\r\n" +
			"x-amz-decoded-content-length: 3\r\nx-amz-trailer: x-amz-checksum-crc32", "8\r\n3\r\nnew\r\n\r\n"},
	} {
		for n := range len(upload.body) {
			conn, err := w.client.Transport.(*http.Transport).DialContext(w.Context(), "", "")
			w.must(err)
			_, err = fmt.Fprintf(conn, "PUT /%s/k HTTP/1.1\r\nHost: %s\r\n%s\r\n\r\n%s",
				w.bucket, testDomain, upload.framing, upload.body[:n])
			w.must(err)
			w.must(conn.(*net.TCPConn).CloseWrite())
			response, _ := io.ReadAll(conn) // the server may also reset the connection
			conn.Close()
			if strings.HasPrefix(string(response), "HTTP/1.1 2") {
				w.Errorf("%s: the body %q was accepted", upload.framing, upload.body[:n])
			}
			w.intact()
		}
	}
}
