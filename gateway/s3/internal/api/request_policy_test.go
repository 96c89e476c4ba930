package api

import (
	"strings"

	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/authz"
)

// policyOf returns a policy document with the given statements, replacing the placeholder "ARN" with the bucket's ARN.
func policyOf(bucket string, statements ...string) string {
	doc := `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
	return strings.ReplaceAll(doc, "ARN", auth.ResourceArnPrefix+bucket)
}

func (w *wire) policy(statements ...string) {
	w.Helper()
	w.want("204", "PUT /?policy", policyOf(w.bucket, statements...))
}

const allowAll = `{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":["ARN","ARN/*"]}`

func testDeny(w *wire) {
	deny := func(action, more string) {
		w.Helper()
		w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"`+action+`","Resource":"ARN/k"`+more+`}`)
	}
	deny("s3:PutObject", "")
	for _, user := range []string{alice, nobody} {
		w.as(user).post("AccessDenied", "key=k")
		w.as(user).post("204", "key=other")
	}
	w.as(alice).want("AccessDenied", "PUT /k", "", w.source("other"))
	deny("s3:PutObjectTagging", "")
	w.as(alice).post("AccessDenied", "key=k", "tagging=<Tagging><TagSet/></Tagging>")
	w.as(nobody).want("AccessDenied", "PUT /k", "new", "x-amz-tagging: a=1")

	part := "PUT /copy?partNumber=1&uploadId=" + w.begin("copy")
	const nullOnly = `,"Condition":{"StringEquals":{"s3:VersionId":"null"}}`
	for _, c := range [][2]string{{"s3:GetObject", ""}, {"s3:GetObjectVersion", ""}, {"s3:GetObjectVersion", nullOnly}} {
		deny(c[0], c[1])
		w.as(alice).want("AccessDenied", "PUT /copy", "", w.source("k?versionId=null"))
		w.as(alice).want("AccessDenied", part, "", w.source("k?versionId=null"))
		w.as(alice).want("200", "PUT /copy", "", w.source("other?versionId=null"))
	}
	w.as(nobody).want("AccessDenied", "GET /k?versionId=null", "")
	deny("s3:DeleteObjectVersion", nullOnly)
	w.as(nobody).want("AccessDenied", "DELETE /k?versionId=null", "")
	w.as(alice).want("AccessDenied", "POST /?delete", "<Delete><Object><Key>k</Key><VersionId>null</VersionId></Object></Delete>")
	w.intact()

	w.want("200", "PUT /secret/*a", "precious")
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"ARN/secret/*"}`)
	for _, user := range []string{alice, nobody} {
		w.as(user).want("AccessDenied", "GET /secret/*a", "")
		w.as(user).want("AccessDenied", "PUT /secret/**b", "new")
		w.as(user).want("AccessDenied", "PUT /copy", "", w.source("secret/*a"))
		w.as(user).want("AccessDenied", "DELETE /secret/*a", "")
		w.as(user).want("AccessDenied", "POST /?delete", "<Delete><Object><Key>secret/*a</Key></Object></Delete>")
		w.as(user).post("AccessDenied", "key=secret/*c")
		w.as(user).want("200", "PUT /open/*a", "new")
	}
	w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"s3:ListBucket","Resource":"ARN",`+
		`"Condition":{"StringLike":{"s3:prefix":"secret/*"}}}`)
	w.as(alice).want("AccessDenied", "GET /?prefix=secret%2Fa", "")
	w.as(alice).want("AccessDenied", "GET /?prefix=secret%2F%2Aa", "")
	w.as(alice).want("200", "GET /?prefix=open&delimiter=%2A", "")
	w.want("204", "DELETE /?policy", "")
	w.want("200", "GET /?prefix=%2A", "")

	w.policy(`{"Effect":"Allow","Principal":{"AWS":"alice"},"Action":"s3:PutObject","Resource":"ARN/up/*"}`)
	w.as(alice).post("204", "key=up/a")
	w.as(alice).post("AccessDenied", "key=down/a")
	w.want("204", "PUT /?policy", "\ufeff"+strings.ReplaceAll(policyOf(w.bucket, allowAll), ",", ",\r\n\u00a0"))
	w.as(alice).post("204", "key=down/a")
	w.want("MalformedPolicy", "PUT /?policy",
		policyOf(w.bucket, `{"Effect":"Deny","Principal":{"AWS":"arn:aws:iam::1:user/bob"},"Action":"*","Resource":"ARN/*"}`))
}

// testStoredPolicy checks how stored policies are enforced when they contain unsupported elements that release 0.2
// accepted.
func testStoredPolicy(w *wire) {
	const get = `"Action":"s3:GetObject"`
	for _, c := range []struct {
		statements []string
		result     string
	}{
		{[]string{allowAll, `{"Effect":"Deny","NotPrincipal":{"AWS":"root"},` + get + `,"Resource":"ARN/*"}`}, "AccessDenied"},
		{[]string{allowAll, `{"Effect":"Deny","Principal":"*","NotAction":"s3:PutObject","Resource":"ARN/*"}`}, "AccessDenied"},
		{[]string{allowAll, `{"Effect":"Deny","Principal":"*",` + get + `,"Resource":"ARN/${aws:username}"}`}, "AccessDenied"},
		{[]string{allowAll, `{"Effect":"Deny","Principal":"*",` + get + `,"Resource":"ARN/*",` +
			`"Condition":{"StringEquals":{"aws:username":"alice"}}}`}, "AccessDenied"},
		{[]string{`{"Effect":"Allow","Principal":"*",` + get + `,"Resource":"ARN/*","Conditions":{}}`}, "AccessDenied"},
		{[]string{`{"Effect":"Allow","Principal":"*","NotAction":"s3:PutObject","Resource":"ARN/*"}`}, "AccessDenied"},
		{[]string{allowAll, `{"Effect":"Deny","NotPrincipal":{"AWS":"root"},` + get + `,"Resource":"ARN/other"}`}, "200"},
	} {
		doc := policyOf(w.bucket, c.statements...)
		if err := w.server.backend.set(w.bucket, settingPolicy, []byte(doc)); err != nil {
			w.Fatal(err)
		}
		w.as(alice).want(c.result, "GET /k", "")
		w.as(nobody).want(c.result, "GET /k", "")
		w.has(w.want("200", "GET /?policy", "").body, doc)
	}
}

// testPolicyConditions checks that each kind of request supplies the right values for policy condition keys.
func testPolicyConditions(w *wire) {
	guest := w.as(alice)
	deny := func(action, condition string) {
		w.Helper()
		w.policy(allowAll, `{"Effect":"Deny","Principal":"*","Action":"`+action+`","Resource":"ARN*","Condition":`+condition+`}`)
	}
	for _, key := range authz.Keys {
		if key == authz.ExistingTag || key == authz.RequestTag {
			key += "/a"
		}
		deny("*", `{"StringEquals":{"`+key+`":"192.0.2.1"}}`)
		guest.want("200", "GET /k", "")
	}
	const tagged = "<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>"
	deny("s3:PutObject*", `{"StringNotEquals":{"s3:RequestObjectTag/a":"1"}}`)
	guest.want("AccessDenied", "PUT /new", "x", "x-amz-tagging: a=2")
	guest.want("200", "PUT /new?x-amz-tagging=a%3D1", "x")
	guest.want("AccessDenied", "PUT /copy", "", w.source("k"), "x-amz-tagging: a=1") // the copy keeps the source's tags
	guest.want("AccessDenied", "PUT /new?tagging", strings.Replace(tagged, "1", "2", 1))
	guest.want("200", "PUT /new?tagging", tagged)
	guest.post("AccessDenied", "key=form")
	guest.post("204", "key=form", "tagging="+tagged)
	guest.want("AccessDenied", "POST /parts?uploads", "")
	guest.want("AccessDenied", "PUT /parts?partNumber=1&uploadId="+w.begin("parts"), "x")
	upload := w.element(guest.want("200", "POST /parts?uploads", "", "x-amz-tagging: a=1").body, "UploadId")
	guest.want("200", "PUT /parts?partNumber=1&uploadId="+upload, "x")

	deny("s3:GetObject", `{"StringEquals":{"s3:ExistingObjectTag/a":"1"}}`)
	guest.want("AccessDenied", "GET /new", "")
	guest.want("AccessDenied", "PUT /copy", "", w.source("new"))
	guest.want("200", "GET /k", "")
	guest.want("NoSuchKey", "GET /missing", "")

	deny("s3:PutObject", `{"StringEquals":{"s3:x-amz-copy-source":"`+w.bucket+`/k"}}`)
	guest.want("AccessDenied", "PUT /copy", "", copySource+": /"+w.bucket+"/%6B")
	guest.want("200", "PUT /copy", "", w.source("new"))

	for _, condition := range []string{
		`{"Bool":{"aws:SecureTransport":false}}`, `{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}`,
		`{"StringLike":{"aws:Referer":"http://*"}}`, `{"DateGreaterThan":{"aws:CurrentTime":"2020-01-01"}}`,
		`{"Null":{"s3:TlsVersion":true}}`, `{"StringEquals":{"aws:RequestedRegion":"us-east-1"}}`,
	} {
		deny("s3:GetObject", condition)
		guest.want("AccessDenied", "GET /k", "", "Referer: http://*.test", "X-Forwarded-Proto: https", "X-Forwarded-For: 192.0.2.1")
	}

	presigned := w.as(alice)
	presigned.presign = true
	for _, condition := range []string{
		`{"StringEquals":{"s3:authType":"REST-QUERY-STRING","s3:signatureversion":"AWS4-HMAC-SHA256"}}`,
		`{"NumericLessThan":{"s3:signatureAge":600000},"StringEquals":{"s3:x-amz-content-sha256":"UNSIGNED-PAYLOAD"}}`,
	} {
		deny("s3:GetObject", condition)
		presigned.want("AccessDenied", "GET /k", "")
		guest.want("200", "GET /k", "")
	}

	w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:ListBucket","Resource":"ARN",` +
		`"Condition":{"StringLike":{"s3:prefix":"${aws:username}/*"}}}`)
	guest.want("200", "GET /?prefix=alice%2F", "")
	guest.want("NoSuchKey", "GET /alice/missing", "")
	guest.want("AccessDenied", "GET /bob/missing", "")
}
