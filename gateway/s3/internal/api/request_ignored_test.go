package api

import (
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

func testLogParameters(w *wire) {
	const extra = "x-purpose=SnapshotData&x-purpose=other&X-Trace&x-amzn-trace-id=1"
	for _, w.presign = range []bool{false, true} {
		w.want("200", "PUT /a?"+extra, "new")
		w.has(w.want("200", "GET /a?"+extra, "").body, "new")
		w.has(w.want("200", "GET /?list-type=2&"+extra, "").body, "<Key>a</Key>")
		w.want("200", "POST /a?uploads&"+extra, "")
		w.want("204", "DELETE /a?"+extra, "")
		for _, query := range []string{"x-amz-future=1", "X-Amz-Future=1", "X-Minio-Force=1", "x-id=Other", "X-Id=Other", "x=1", "xa=1"} {
			w.want("NotImplemented", "DELETE /k?x-purpose=a&"+query, "")
		}
	}
	w.intact()
}

func testOwnParameters(w *wire) {
	const acl = "x-amz-acl: public-read"
	for _, w.presign = range []bool{false, true} {
		w.has(w.want("200", "GET /k?userId=7&tag=a&tag=b", "", acl).body, "precious")
		w.want("200", "HEAD /k?userId=7&x-amz-acl=public-read", "")
		w.want("200", "GET /?list-type=2", "", acl)
		w.want("204", "DELETE /missing", "", acl)
		w.want("200", "POST /?delete", "<Delete><Object><Key>missing</Key></Object></Delete>", acl)
		w.want("NotImplemented", "PUT /k?tagging", "<Tagging><TagSet/></Tagging>", acl)
		for _, line := range []string{
			"GET /k?userId", "GET /k?versionid=1", "GET /k?if-match=a", "GET /?userId=7", "PUT /k?userId=7",
			"DELETE /k?userId=7",
		} {
			w.want("NotImplemented", line, "")
		}
	}
	w.presign = false

	// A parameter that is ignored must not satisfy a policy.
	w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":["ARN","ARN/*"],` +
		`"Condition":{"StringEquals":{"s3:prefix":"home"}}}`)
	for _, user := range []string{alice, nobody} {
		w.as(user).want("200", "GET /?prefix=home", "")
		w.as(user).want("AccessDenied", "GET /k?prefix=home", "")
	}
	w.intact()
}

func testAnyRegion(w *wire) {
	for _, region := range []string{"", "RegionOne", "US", "my_site", "s3.example.com", "zürich", strings.Repeat("r", 99)} {
		w.region = &region
		for _, w.presign = range []bool{false, true} {
			w.want("200", "PUT /a", "in "+region)
			w.has(w.want("200", "GET /a", "").body, "in "+region)
			w.want("200", "POST /a?uploads", "")
		}
	}
}

func testIgnoredHeaders(w *wire) {
	upload := "/a?uploadId=" + w.begin("a")
	for _, h := range []string{"x-amz-metadata-directive: REPLACE", "x-amz-tagging-directive: COPY", "x-amz-version-id: 1"} {
		name, value, _ := strings.Cut(h, ": ")
		w.want("200", "PUT /a", "new", h, "x-amz-meta-mode: 33188", "x-amz-tagging: a=1")
		w.has(fmt.Sprint(w.want("200", "HEAD /a", "").header), "X-Amz-Meta-Mode:[33188]", "X-Amz-Tagging-Count:[1]")
		w.want("200", "PUT /a?"+name+"="+url.QueryEscape(value), "new")
		w.want("200", "PUT "+upload+"&partNumber=1", "", h, w.source("k"))
	}
	for _, h := range []string{"x-amz-meta-a: b", "x-amz-tagging: a=1", "x-amz-storage-class: GLACIER"} {
		w.want("200", "PUT "+upload+"&partNumber=1", "part", h)
		w.want("200", "GET /k", "", h)
		w.want("204", "DELETE /missing", "", h)
		w.want("NotImplemented", "PUT /k?tagging", "<Tagging><TagSet/></Tagging>", h)
	}
	for _, h := range []string{
		"If-Match: a", "Range: bytes=0-1", "x-amz-copy-source-if-match: a", "x-amz-mp-object-size: 4",
		"x-amz-object-lock-legal-hold: ON", "x-amz-acl: public-read", "x-amz-grant-read: id=alice",
		"x-amz-metadata-directive: MERGE", "x-amz-replication-status: REPLICA",
	} {
		w.want("NotImplemented", "PUT "+upload+"&partNumber=1", "part", h)
	}
	w.want("NotImplemented", "DELETE /k", "", "x-amz-version-id: 1")

	// A header that is ignored must not satisfy a policy.
	w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"ARN/*",` +
		`"Condition":{"StringEquals":{"s3:x-amz-metadata-directive":"COPY"}}}`)
	w.as(alice).want("AccessDenied", "PUT /k", "new", "x-amz-metadata-directive: COPY")
	w.intact()
}

func testIgnoredParameters(w *wire) {
	const download = "response-content-type=text%2Fhtml&response-content-disposition=inline"
	part := "/a?partNumber=1&uploadId=" + w.begin("a")
	for _, w.presign = range []bool{false, true} {
		w.want("200", "PUT /a?"+download, "new", "Content-Type: image/png")
		w.has(w.want("200", "GET /a?content-type=a", "").header.Get("Content-Type"), "image/png")
		w.has(w.want("200", "GET /a?"+download, "").header.Get("Content-Type"), "text/html")
		w.want("200", "PUT "+part+"&Content-Type=a&"+download, "part", bypassHeader+": true")
		w.want("204", "DELETE /a?"+download, "")
		for _, query := range []string{"list-type=2&marker=", "fetch-owner=true", "x-amz-checksum-mode=ENABLED"} {
			w.has(w.want("200", "GET /?"+query, "", "x-amz-object-lock-mode: GOVERNANCE").body, "<Key>k</Key>")
		}
		for _, line := range []string{
			"PUT /k?response-future=1", "PUT /k?range=bytes%3D0-1", "PUT /k?versionId=1&" + download,
			"DELETE /k?partNumber=1", "DELETE /k?x-amz-checksum-algorithm=CRC32", "GET /?list-type=2&marker=k",
			"PUT " + part + "&content-encoding=aws-chunked",
		} {
			w.want("NotImplemented", line, "")
		}
	}
	w.intact()
}

// logBuffer collects the lines of a logger.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(line)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func TestRejectionsAreLogged(t *testing.T) {
	var log logBuffer
	w := serve(t)
	w.T, w.bucket = t, "private"
	w.server.rejections.log = slog.New(slog.NewTextHandler(&log, nil))
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "")
	w.want("NotImplemented", "PUT /secret", "", "x-amz-future: secret")
	w.want("NotImplemented", "DELETE /secret?future=secret", "")
	w.want("NotImplemented", "GET /k?token%3Dsecret", "")
	w.want("NotImplemented", "POST /k?other=secret", "")
	w.want("InvalidArgument", "DELETE /k", "", "x-amz-if-match-size: secret")
	w.want("MalformedXML", "PUT /k?tagging", "<Tagging><Future>secret</Future></Tagging>")
	w.want("NotImplemented", "POST /k?restore", "")
	w.post("NotImplemented", "key=secret", "x-amz-field=secret")
	w.has(log.String(), "operation=PutObject error=NotImplemented input=header name=x-amz-future\n", "name=future\n",
		"name=token...\n", "name=other\n", "name=x-amz-if-match-size\n", "name=Future\n", "operation=RestoreObject", "name=x-amz-field\n")
	w.as("secret").want("InvalidAccessKeyId", "GET /k", "")
	w.as(nobody).want("SignatureDoesNotMatch", "GET /k?Signature=secret&Expires=1&AWSAccessKeyId="+alice, "")
	w.as(nobody).want("AuthorizationHeaderMalformed", "GET /k", "", "Authorization: AWS4-HMAC-SHA256 secret,a,b",
		"X-Amz-Date: "+time.Now().UTC().Format(v4DateFormat))
	w.has(log.String(), `input=signature reason="the access key does not exist"`, "with the wrong key", "it is malformed")
	if text := log.String(); strings.Contains(text, "secret") || strings.Contains(text, w.bucket) {
		w.Errorf("the log has a value or a path:\n%s", text)
	}
}

func TestRejectionLogIsBounded(t *testing.T) {
	var log logBuffer
	l, now := &rejectionLog{log: slog.New(slog.NewTextHandler(&log, nil))}, time.Now()
	for i := range 1000 {
		l.add(rejection{kind: "header", name: loggedName(fmt.Sprint(i/2, strings.Repeat("a", 1000)))}, now)
	}
	text := log.String()
	if strings.Count(text, "\n") != maxRejectionLines || len(l.logged) != maxRejectionLines || len(text) > 250*maxRejectionLines {
		t.Errorf("%d rejections are remembered, and the log is:\n%s", len(l.logged), text)
	}
	l.add(rejection{}, now.Add(rejectionInterval))
	if want := fmt.Sprint("earlier_not_logged=", 1001-2*maxRejectionLines); !strings.Contains(log.String(), want) {
		t.Errorf("the next interval does not start with %s:\n%s", want, log.String())
	}
}
