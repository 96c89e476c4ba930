package api

import (
	"maps"
	"slices"
	"strings"
)

// allowAlice returns a statement that allows alice the given actions on all objects.
func allowAlice(actions ...string) string {
	return `{"Effect":"Allow","Principal":{"AWS":"alice"},"Resource":"ARN/*","Action":["s3:` +
		strings.Join(actions, `","s3:`) + `"]}`
}

func testCopyTags(w *wire) {
	w.want("200", "PUT /tagged", "x", "x-amz-tagging: a=1")
	for _, c := range [][3]string{
		{"", "k", "200"},
		{"", "tagged", "AccessDenied"},
		{"GetObjectTagging", "tagged", "AccessDenied"},
		{"PutObjectTagging", "tagged", "AccessDenied"},
		{"GetObjectTagging PutObjectTagging", "tagged?versionId=null", "AccessDenied"},
		{"GetObjectVersionTagging PutObjectTagging", "tagged?versionId=null", "200"},
		{"GetObjectTagging PutObjectTagging", "tagged", "200"},
	} {
		w.policy(allowAlice(strings.Fields("GetObject GetObjectVersion PutObject " + c[0])...))
		w.as(alice).want(c[2], "PUT /copy", "", w.source(c[1]))
		w.as(alice).want("200", "PUT /bare", "", w.source(c[1]), "x-amz-tagging-directive: REPLACE")
	}
	w.has(w.want("200", "GET /copy?tagging", "").body, "<Key>a</Key>")
}

func testDetailHeaders(w *wire) {
	w.bucket += "-locked"
	w.want("200", "PUT /", "", "x-amz-bucket-object-lock-enabled: true")
	w.want("200", "PUT /k", "x", "x-amz-tagging: a=1", "x-amz-object-lock-legal-hold: ON",
		"x-amz-object-lock-mode: GOVERNANCE", "x-amz-object-lock-retain-until-date: 2200-01-01T00:00:00Z")
	needs := map[string]string{
		"x-amz-tagging-count": "GetObjectTagging", "x-amz-object-lock-legal-hold": "GetObjectLegalHold",
		"x-amz-object-lock-mode": "GetObjectRetention", "x-amz-object-lock-retain-until-date": "GetObjectRetention",
	}
	check := func(user string, allowed ...string) {
		w.Helper()
		for _, line := range []string{"GET /k", "HEAD /k"} {
			header := w.as(user).want("200", line, "").header
			for name, action := range needs {
				if got := header.Get(name); (got != "") != slices.Contains(allowed, action) {
					w.Errorf("%s by %s, who may %v: %s is %q", line, user, allowed, name, got)
				}
			}
		}
	}
	all := slices.Collect(maps.Values(needs))
	check(root, all...)
	for _, action := range []string{"GetObject", "GetObjectTagging", "GetObjectLegalHold", "GetObjectRetention"} {
		w.policy(allowAlice("GetObject", action))
		check(alice, action)
	}

	reader := w.entity("client.reader", "allow r pool=s3").user
	check(reader, all...)
	const deny = `{"Effect":"Deny","Principal":"*","Action":"s3:GetObjectTagging","Resource":"ARN/*"}`
	w.policy(deny)
	check(reader, "GetObjectLegalHold", "GetObjectRetention")
	// Simulate a policy stored by release 0.2, which did not store a checksum with it.
	if err := w.server.backend.set(w.bucket, settingPolicy, []byte(policyOf(w.bucket, allowAll, deny))); err != nil {
		w.Fatal(err)
	}
	check(reader, all...)
	check(alice, "GetObjectLegalHold", "GetObjectRetention")
}
