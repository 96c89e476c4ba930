package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"

	"zeph/internal/core/caps"
)

// TestRecheck changes a bucket or an object between a request's decisions and its write. Each test has its own bucket,
// which contains the object k.
func TestRecheck(t *testing.T) {
	base := serve(t)
	base.T, base.bucket = t, "first"
	base.want("200", "PUT /", "") // the server has started, so it no longer reads its context
	hook := &commitHook{Context: base.server.backend.ctx}
	base.server.backend.ctx = hook
	for name, test := range map[string]func(*wire, *commitHook){
		"slow-lock": testSlowLock, "slow-access": testSlowAccess, "slow-encryption": testSlowEncryption,
		"slow-new-bucket": testSlowNewBucket, "late-writes": testLateWrites, "late-tags": testLateTags,
		"late-completion": testLateCompletion, "complete-again": testCompleteAgain, "remove-retention": testRemoveRetention,
		"pass-rules": testPassRules, "pass-versions": testPassVersions,
		"slow-tag": testSlowTag, "slow-key": testSlowKey, "late-policy": testLatePolicy,
		"self-copy": testLateSelfCopy,
	} {
		t.Run(name, func(t *testing.T) {
			w := base
			w.T, w.bucket = t, name
			w.want("200", "PUT /", "")
			w.want("200", "PUT /k", "precious")
			if test(&w, hook); hook.next.Swap(nil) != nil {
				t.Error("a request did not reach its index update")
			}
		})
	}
}

// commitHook is a context that runs a function just before the next index update, which starts by calling Err.
type commitHook struct {
	context.Context
	next atomic.Pointer[func()]
}

func (h *commitHook) before(f func()) { h.next.Store(&f) }

func (h *commitHook) Err() error {
	if pc, _, _, _ := runtime.Caller(1); strings.HasSuffix(runtime.FuncForPC(pc).Name(), "(*Index).Change") {
		if f := h.next.Swap(nil); f != nil {
			(*f)()
		}
	}
	return h.Context.Err()
}

const (
	enableVersioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	lockOnly         = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
	lockByDefault    = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>" +
		"<Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
	encryptByDefault = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256" +
		"</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"
	allowACLs = "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"
	blockACLs = "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>"
	bypass    = bypassHeader + ": true"

	expireTemporary = "<Rule><Status>Enabled</Status><Prefix>tmp/</Prefix><Expiration><Days>1</Days></Expiration></Rule>"
)

func retainUntil2200(mode string) string {
	return "<Retention><Mode>" + mode + "</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate></Retention>"
}

// expireOlder returns a lifecycle rule for the noncurrent versions under old/.
func expireOlder(more string) string {
	return "<Rule><Status>Enabled</Status><Prefix>old/</Prefix><NoncurrentVersionExpiration><NoncurrentDays>1" +
		"</NoncurrentDays>" + more + "</NoncurrentVersionExpiration></Rule>"
}

func (w *wire) lifecycle(rules string) {
	w.Helper()
	w.want("200", "PUT /?lifecycle", "<LifecycleConfiguration>"+rules+"</LifecycleConfiguration>")
}

// slowPut starts an upload, and returns once the gateway has authorized or rejected it. The returned function sends the
// last byte and returns the reply. The connection has no buffer, so the gateway has read whatever has been written.
func (w *wire) slowPut(path string, headers ...string) (finish func() reply) {
	const size = 100 << 10
	req, _ := http.NewRequest(http.MethodPut, "http://"+testDomain+"/"+w.bucket+path, nil)
	for _, h := range append(headers, "X-Amz-Content-Sha256: UNSIGNED-PAYLOAD") {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	if w.user != nobody {
		req = signer.SignV4(*req, w.user, testSecret, "", DefaultRegion)
	}
	conn, server := net.Pipe()
	go w.server.app.Server().ServeConn(watch(server))
	done := make(chan reply, 1)
	go func() {
		defer conn.Close() // unblocks the writes if the gateway replies early
		res, err := http.ReadResponse(bufio.NewReader(conn), req)
		if err != nil {
			done <- reply{result: err.Error()}
			return
		}
		body, _ := io.ReadAll(res.Body)
		r := reply{res.Header, string(body), fmt.Sprint(res.StatusCode)}
		if m := errorCode.FindStringSubmatch(r.body); m != nil {
			r.result = m[1]
		}
		done <- r
	}()
	fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n", req.URL.RequestURI(), testDomain, size)
	req.Header.Write(conn)
	io.WriteString(conn, "\r\n"+strings.Repeat("x", size-1))
	return func() reply {
		io.WriteString(conn, "x")
		return <-done
	}
}

func (w *wire) ends(result string, finish func() reply) reply {
	w.Helper()
	r := finish()
	if r.result != result {
		w.Errorf("the upload ended with %s, want %s\n%s", r.result, result, r.body)
	}
	return r
}

func versionIn(r reply) string { return r.header.Get("x-amz-version-id") }

func testSlowLock(w *wire, _ *commitHook) {
	finish := w.slowPut("/k")
	w.want("200", "PUT /?versioning", enableVersioning)
	w.want("200", "PUT /?object-lock", lockByDefault)
	w.want("200", "PUT /k?retention&versionId=null", retainUntil2200("COMPLIANCE"))
	id := versionIn(w.ends("200", finish))
	w.has(w.want("200", "GET /k?versionId=null", "").body, "precious")
	w.has(w.want("200", "GET /k?retention&versionId="+id, "").body, "GOVERNANCE")
}

func testSlowAccess(w *wire, _ *commitHook) {
	w.policy(allowAll)
	harmless := w.as(alice).slowPut("/other")
	uploads := []func() reply{
		w.as(alice).slowPut("/k"), w.as(nobody).slowPut("/k"), w.as(alice).slowPut("/k?partNumber=1&uploadId=" + w.begin("k")),
	}
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"ARN/k"}`)
	w.ends("200", harmless)
	for _, finish := range uploads {
		w.ends("AccessDenied", finish)
	}
	w.want("200", "PUT /?ownershipControls", allowACLs)
	finish := w.slowPut("/k", "x-amz-acl: public-read")
	w.want("200", "PUT /?publicAccessBlock", blockACLs)
	w.ends("AccessDenied", finish)
	w.intact()
}

func testSlowEncryption(w *wire, _ *commitHook) {
	finish, upload := w.slowPut("/k"), w.begin("k")
	completion := w.onePart(upload)
	w.want("200", "PUT /?encryption", encryptByDefault)
	w.ends("SlowDown", finish)
	w.want("InvalidRequest", "POST /k?uploadId="+upload, completion)
	w.intact()
}

func testSlowNewBucket(w *wire, _ *commitHook) {
	finish := w.slowPut("/k")
	w.want("204", "DELETE /k", "")
	w.want("204", "DELETE /", "")
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	w.ends("NoSuchBucket", finish)
	w.intact()
}

// testLateWrites delays requests that have no data.
func testLateWrites(w *wire, hook *commitHook) {
	w.policy(allowAll)
	hook.before(func() { w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"ARN/k"}`) })
	w.as(alice).want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key></Object></Delete>")
	hook.before(func() { w.want("200", "PUT /?versioning", enableVersioning) })
	w.want("SlowDown", "PUT /k", "", w.source("k"), "x-amz-metadata-directive: REPLACE")
	w.intact()
}

// testLateTags changes the tag on which a policy depends.
func testLateTags(w *wire, hook *commitHook) {
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObjectTagging","Resource":"ARN/k",`+
		`"Condition":{"StringEquals":{"s3:ExistingObjectTag/keep":"yes"}}}`)
	for _, c := range [][2]string{{"no", "204"}, {"yes", "AccessDenied"}} {
		hook.before(func() {
			w.want("200", "PUT /k?tagging", "<Tagging><TagSet><Tag><Key>keep</Key><Value>"+c[0]+"</Value></Tag></TagSet></Tagging>")
		})
		w.as(alice).want(c[1], "DELETE /k?tagging", "")
	}
}

// testSlowTag protects an object with a tag while requests that would replace or delete it are in flight.
func testSlowTag(w *wire, hook *commitHook) {
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"ARN/k",`+
		`"Condition":{"StringEquals":{"s3:ExistingObjectTag/keep":"yes"}}}`)
	tag := func(value string) func() {
		return func() { w.want("200", "PUT /k", "precious", "x-amz-tagging: keep="+value) }
	}
	finish := w.as(alice).slowPut("/k")
	tag("no")()
	w.ends("200", finish)
	finish = w.as(alice).slowPut("/k")
	tag("yes")()
	w.ends("AccessDenied", finish)

	w.want("200", "PUT /from", "other")
	upload := w.begin("k")
	completion := w.onePart(upload)
	for _, request := range []func(*wire){
		func(w *wire) { w.want("AccessDenied", "PUT /k", "", w.source("from")) },
		func(w *wire) { w.post("AccessDenied", "key=k") },
		func(w *wire) { w.want("AccessDenied", "POST /k?uploadId="+upload, completion) },
		func(w *wire) { w.want("AccessDenied", "DELETE /k", "") },
		func(w *wire) {
			w.want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key></Object></Delete>")
		},
	} {
		w.want("204", "DELETE /k", "") // the request is authorized while there is no object
		hook.before(tag("yes"))
		request(w.as(alice))
		w.intact()
	}
}

// testSlowKey changes the caller's account while its uploads are in flight.
func testSlowKey(w *wire, _ *commitHook) {
	w.policy(allowAll)
	accounts := w.server.backend.access
	for user, c := range map[string]struct {
		change func(user string) error
		result string
	}{
		"removed": {accounts.DeleteUserAccount, "InvalidAccessKeyId"},
		"rotated": {func(user string) error {
			return accounts.UpdateUserAccount(user, auth.MutableProps{Secret: new("another-secret")})
		}, "InvalidAccessKeyId"},
		"demoted": {func(user string) error {
			return accounts.UpdateUserAccount(user, auth.MutableProps{Role: auth.RoleUser})
		}, "SlowDown"},
	} {
		if err := accounts.CreateAccount(auth.Account{Access: user, Secret: testSecret, Role: auth.RoleAdmin}); err != nil {
			w.Fatal(err)
		}
		put, part := w.as(user).slowPut("/k"), w.as(user).slowPut("/k?partNumber=1&uploadId="+w.begin("k"))
		if err := c.change(user); err != nil {
			w.Fatal(err)
		}
		w.ends(c.result, put)
		w.ends(c.result, part)
	}
	w.intact()
}

// TestSlowCaps restricts an entity's caps while its uploads are in flight.
func TestSlowCaps(t *testing.T) {
	w := serve(t)
	w.T, w.bucket = t, "caps"
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	accounts := w.server.backend.access
	setCaps := func(text string) {
		osd, err := caps.Parse(caps.OSD, text)
		if err != nil {
			t.Fatal(err)
		}
		accounts.entities.mu.Lock()
		defer accounts.entities.mu.Unlock()
		accounts.entities.value = map[string]entity{"client.app": {osd: osd, text: text}}
		accounts.entities.at = time.Now().Add(time.Hour) // never read the monitors' list
	}
	if err := accounts.keys.Add(t.Context(), Key{AccessKey: "app", SecretKey: testSecret, Entity: "client.app"}); err != nil {
		t.Fatal(err)
	}
	setCaps("allow rw pool=s3")
	allowed, denied := w.as("app").slowPut("/own/k"), w.as("app").slowPut("/k")
	setCaps("allow rw pool=s3 object_prefix=own/")
	w.ends("200", allowed)
	w.ends("AccessDenied", denied)
	w.intact()
}

// testLatePolicy sets conditions on new objects after multipart uploads have started.
func testLatePolicy(w *wire, hook *commitHook) {
	for _, c := range []struct{ condition, passes string }{
		{`{"Null":{"s3:x-amz-server-side-encryption":"true"}}`, ""},
		{`{"StringNotEquals":{"s3:x-amz-storage-class":"GLACIER"}}`, classHeader + ": GLACIER"},
		{`{"StringNotEquals":{"s3:RequestObjectTag/team":"a"}}`, "x-amz-tagging: team=a"},
	} {
		w.policy(allowAll)
		upload := w.as(alice).begin("k")
		completion := w.onePart(upload)
		hook.before(func() {
			w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"ARN/k","Condition":`+c.condition+`}`)
		})
		for range 2 { // the policy changes during the first
			w.as(alice).want("AccessDenied", "POST /k?uploadId="+upload, completion)
		}
		w.as(alice).want("AccessDenied", "PUT /k?partNumber=2&uploadId="+upload, "part")
		w.as(alice).want("204", "DELETE /k?uploadId="+upload, "")
		if c.passes != "" {
			upload = w.element(w.as(alice).want("200", "POST /k?uploads", "", c.passes).body, "UploadId")
			w.as(alice).want("200", "POST /k?uploadId="+upload, w.as(alice).onePart(upload))
		}
	}
}

// onePart uploads part 1 of k, and returns the document that completes the upload.
func (w *wire) onePart(upload string) string {
	etag := w.want("200", "PUT /k?partNumber=1&uploadId="+upload, "part").header.Get("ETag")
	return "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part></CompleteMultipartUpload>"
}

// testLateCompletion changes the bucket during multipart uploads.
func testLateCompletion(w *wire, _ *commitHook) {
	w.want("200", "PUT /?versioning", enableVersioning)
	for _, c := range [][2]string{{lockByDefault, "GOVERNANCE"}, {lockOnly, ""}} {
		upload := w.begin("k")
		w.want("200", "PUT /?object-lock", c[0])
		w.want("200", "POST /k?uploadId="+upload, w.onePart(upload))
		if mode := w.want("200", "HEAD /k", "").header.Get("x-amz-object-lock-mode"); mode != c[1] {
			w.Errorf("the object has the retention mode %q, want %q", mode, c[1])
		}
	}
	w.want("200", "PUT /?ownershipControls", allowACLs)
	upload := w.element(w.want("200", "POST /k?uploads", "", "x-amz-acl: public-read").body, "UploadId")
	w.want("200", "PUT /?publicAccessBlock", blockACLs)
	w.want("AccessDenied", "POST /k?uploadId="+upload, w.onePart(upload))
}

func testCompleteAgain(w *wire, _ *commitHook) {
	upload := w.begin("k")
	line, doc := "POST /k?uploadId="+upload, w.onePart(upload)
	w.want("200", line, doc)
	w.want("200", line, doc, "x-amz-mp-object-size: 4")
	w.want("NoSuchUpload", line, doc, "x-amz-mp-object-size: 5")
	w.want("NoSuchUpload", line, doc, "x-amz-checksum-crc64nvme: AAAAAAAAAAA=")
	w.want("NoSuchUpload", line, strings.Replace(doc, ">1<", ">2<", 1))
	w.want("NoSuchUpload", line, strings.Replace(doc, `<ETag>"`, `<ETag>"0`, 1))
	w.want("NoSuchUpload", line, strings.Replace(doc, "</Part>", "</Part><Part><PartNumber>2</PartNumber><ETag>0</ETag></Part>", 1))
}

func testRemoveRetention(w *wire, _ *commitHook) {
	w.want("InvalidRequest", "PUT /k?retention", "<Retention/>", bypass)
	w.want("200", "PUT /?versioning", enableVersioning)
	w.want("200", "PUT /?object-lock", lockOnly)
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:BypassGovernanceRetention","Resource":"ARN/k"}`)
	w.want("200", "PUT /k?retention", retainUntil2200("GOVERNANCE"))
	w.want("AccessDenied", "PUT /k?retention", "<Retention/>")
	w.as(alice).want("AccessDenied", "PUT /k?retention", "<Retention/>", bypass)
	w.want("200", "PUT /k?retention", "<Retention/>", bypass)
	w.want("NoSuchObjectLockConfiguration", "GET /k?retention", "")
	w.want("200", "PUT /k?retention", retainUntil2200("COMPLIANCE"))
	w.want("AccessDenied", "PUT /k?retention", "<Retention/>", bypass)
}

// pass runs the lifecycle passes that are due after the given number of days.
func (w *wire) pass(ctx context.Context, days int) {
	log := slog.New(slog.NewTextHandler(w.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	if err := w.server.backend.expire(ctx, time.Now().AddDate(0, 0, days), log); err != nil {
		w.Error(err)
	}
}

func testPassRules(w *wire, hook *commitHook) {
	w.want("200", "PUT /tmp/a", "x")
	w.lifecycle(expireTemporary)
	hook.before(func() { w.want("204", "DELETE /?lifecycle", "") })
	w.pass(hook, 9)
	w.want("200", "GET /tmp/a", "")

	w.lifecycle(expireTemporary)
	hook.before(func() { w.want("200", "PUT /?versioning", enableVersioning) })
	w.pass(hook, 9)
	w.want("NoSuchKey", "GET /tmp/a", "")
	w.want("200", "GET /tmp/a?versionId=null", "")
}

// testPassVersions removes a newer version after a pass has found that the oldest one has expired.
func testPassVersions(w *wire, hook *commitHook) {
	w.want("200", "PUT /?versioning", enableVersioning)
	for i, c := range []struct {
		keep     string
		versions int
		replace  bool
	}{{"", 2, false}, {"", 2, true}, {"<NewerNoncurrentVersions>1</NewerNoncurrentVersions>", 3, false}} {
		key, ids := fmt.Sprint("/old/", i), []string{}
		for range c.versions {
			ids = append(ids, versionIn(w.want("200", "PUT "+key, "x")))
		}
		w.lifecycle(strings.Replace(expireOlder(c.keep), "old/", key[1:], 1))
		hook.before(func() {
			if w.want("204", "DELETE "+key+"?versionId="+ids[1], ""); c.replace {
				w.want("200", "PUT "+key, "the oldest version has only just become noncurrent again")
			}
		})
		w.pass(hook, 9)
		w.want("200", "GET "+key+"?versionId="+ids[0], "")
	}
	w.want("204", "DELETE /?lifecycle", "")
}
