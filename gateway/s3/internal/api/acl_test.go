package api

import (
	"fmt"
	"regexp"

	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/authz"
)

func ownershipOf(setting string) string {
	return "<OwnershipControls><Rule><ObjectOwnership>" + setting + "</ObjectOwnership></Rule></OwnershipControls>"
}

// aclOf returns an ACL document with one grant.
func aclOf(owner, kind, grantee, permission string) string {
	return fmt.Sprintf(`<AccessControlPolicy><Owner><ID>%s</ID></Owner><AccessControlList><Grant><Grantee xsi:type="%s" `+
		`xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">%s</Grantee><Permission>%s</Permission></Grant>`+
		`</AccessControlList></AccessControlPolicy>`, owner, kind, grantee, permission)
}

const publicRead = "x-amz-acl: public-read"

func testObjectACLs(w *wire) {
	anyone, guest := w.as(nobody), w.as(alice)
	w.want("AccessControlListNotSupported", "PUT /k", "new", publicRead)
	w.want("AccessControlListNotSupported", "PUT /k", "new", "x-amz-grant-read: id=alice")
	w.want("AccessControlListNotSupported", "PUT /k?acl", "", publicRead)
	w.post("AccessControlListNotSupported", "key=k", "acl=public-read")
	w.intact()
	w.has(w.want("200", "GET /k?acl", "").body, "<ID>root</ID>", "FULL_CONTROL")

	w.want("200", "PUT /?ownershipControls", ownershipOf(authz.ObjectWriter))
	w.want("200", "PUT /?cors", "<CORSConfiguration><CORSRule><AllowedMethod>PUT</AllowedMethod>"+
		"<AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>")
	anyone.want("200", "OPTIONS /k", "", "Origin: http://app.test", "Access-Control-Request-Method: PUT") // needs no grant
	w.want("200", "PUT /put", "x", publicRead)
	w.want("200", "PUT /query?x-amz-acl=public-read", "x")
	w.want("200", "PUT /copy", "", w.source("k"), publicRead)
	w.post("204", "key=form", "acl=public-read")
	begun := w.want("200", "POST /parts?uploads", "", publicRead).body
	id := regexp.MustCompile("<UploadId>(.*)</UploadId>").FindStringSubmatch(begun)[1]
	etag := w.want("200", "PUT /parts?partNumber=1&uploadId="+id, "x").header.Get("ETag")
	w.want("200", "POST /parts?uploadId="+id,
		"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag></Part></CompleteMultipartUpload>")
	for _, key := range []string{"put", "query", "copy", "form", "parts"} {
		anyone.want("200", "GET /"+key, "")
		anyone.want("AccessDenied", "GET /"+key+"?acl", "")
		anyone.want("AccessDenied", "PUT /"+key, "new")
	}
	w.want("200", "PUT /plain", "", w.source("put"))
	w.want("200", "PUT /put", "new")
	anyone.want("AccessDenied", "GET /plain", "")
	anyone.want("AccessDenied", "GET /put", "")
	anyone.want("AccessDenied", "GET /missing", "")

	w.want("200", "PUT /?acl", "", publicRead)
	anyone.want("200", "GET /", "")
	anyone.want("NoSuchKey", "GET /missing", "")
	anyone.want("AccessDenied", "GET /k", "")
	guest.want("AccessDenied", "GET /?policy", "")
	doc, err := unpack(w.setting(settingACL))
	if old, _ := auth.ParseACL(doc); err != nil || len(old.Grantees) != 1 || old.Grantees[0].Access != root {
		w.Errorf("release 0.2 would read the ACL as %+v, %v", old, err)
	}

	w.want("200", "PUT /?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	w.want("200", "PUT /k", "new")
	w.want("200", "PUT /k?acl&versionId=null", "", `x-amz-grant-read: id="alice"`, "x-amz-grant-write-acp: id=alice")
	guest.want("200", "GET /k?versionId=null", "")
	guest.want("AccessDenied", "GET /k", "")
	guest.want("InvalidArgument", "PUT /k?acl&versionId=null", aclOf(alice, "CanonicalUser", "<ID>alice</ID>", "READ"))
	guest.want("200", "PUT /k?acl&versionId=null", "", "x-amz-acl: private")
	guest.want("AccessDenied", "GET /k?versionId=null", "")
}

func (w *wire) setting(name string) []byte {
	w.Helper()
	e, err := w.server.backend.bucket(w.bucket)
	if err != nil {
		w.Fatal(err)
	}
	return e.Settings[name]
}

func testACLInputs(w *wire) {
	w.want("204", "DELETE /?ownershipControls", "")
	for _, line := range []string{"PUT /?acl", "PUT /k?acl"} {
		for _, c := range [][3]string{
			{"InvalidArgument", "", "x-amz-acl: public"},
			{"InvalidArgument", "", "x-amz-grant-read: id=bob"},
			{"InvalidArgument", "", "x-amz-grant-read: name=alice"},
			{"InvalidArgument", "", "x-amz-grant-read: uri=http://example.com/all"},
			{"InvalidArgument", "", "x-amz-grant-read: uri="},
			{"UnresolvableGrantByEmailAddress", "", "x-amz-grant-read: emailAddress=a@example.com"},
			{"MissingSecurityHeader", "", "x-amz-acl:"},
			{"MalformedACLError", aclOf(root, "Group", "<ID>alice</ID>", "READ"), "x-amz-acl:"},
			{"MalformedACLError", aclOf(root, "CanonicalUser", "<ID>alice</ID>", "ALL"), "x-amz-acl:"},
			{"UnexpectedContent", aclOf(root, "CanonicalUser", "<ID>alice</ID>", "READ"), publicRead},
			{"200", aclOf(root, "Group", "<URI>"+string(authz.AuthenticatedUsers)+"</URI>", "READ"), "x-amz-acl:"},
		} {
			w.want(c[0], line, c[1], c[2])
		}
		w.want("InvalidRequest", line, "", publicRead, "x-amz-grant-read: id=alice")
		w.want("200", line, w.want("200", "GET"+line[3:], "").body) // the ACL returned by GET is valid input for PUT
	}
	for _, line := range []string{"GET /", "GET /k"} {
		w.as(alice).want("200", line, "")
		w.as(nobody).want("AccessDenied", line, "")
		w.as(alice).want("AccessDenied", line, "", "x-amz-expected-bucket-owner: alice")
		w.as(alice).want("200", line, "", "x-amz-expected-bucket-owner: root")
	}
	w.want("200", "GET /k", "", publicRead)
	w.want("InvalidBucketAclWithObjectOwnership", "PUT /?ownershipControls", ownershipOf(authz.BucketOwnerEnforced))

	w.bucket += "-new"
	w.want("InvalidBucketAclWithObjectOwnership", "PUT /", "", publicRead)
	w.want("200", "PUT /", "", "x-amz-acl: authenticated-read", "x-amz-object-ownership: ObjectWriter")
	w.as(alice).want("200", "GET /", "")
}

func testOwnership(w *wire) {
	guest := w.as(alice)
	w.policy(allowAll)
	for _, c := range [][3]string{
		{authz.BucketOwnerEnforced, "private", root},
		{authz.BucketOwnerPreferred, "bucket-owner-full-control", root},
		{authz.BucketOwnerPreferred, "", alice},
		{authz.ObjectWriter, "bucket-owner-full-control", alice},
	} {
		w.want("200", "PUT /?ownershipControls", ownershipOf(c[0]))
		guest.want("200", "PUT /hers", "x", "x-amz-acl: "+c[1])
		w.has(guest.want("200", "GET /hers?acl", "").body, "<Owner><ID>"+c[2])
		w.has(w.want("200", "GET /?prefix=hers", "").body, "<ID>"+c[2])
		guest.want("200", "POST /"+c[0]+c[2]+"?uploads", "", "x-amz-acl: "+c[1])
		w.has(w.want("200", "GET /?uploads&prefix="+c[0]+c[2], "").body, "<Initiator><ID>alice", "<Owner><ID>"+c[2])
	}
	w.as(nobody).want("AccessDenied", "GET /hers", "") // the policy covers only the objects of the bucket's owner
	w.want("200", "PUT /?ownershipControls", ownershipOf(authz.BucketOwnerEnforced))
	w.as(nobody).want("200", "GET /hers", "")

	w.want("204", "DELETE /?ownershipControls", "")
	w.policy(`{"Effect":"Allow","Principal":{"AWS":"alice"},"Action":"s3:PutObject","Resource":"ARN/*"}`)
	guest.want("AccessDenied", "PUT /hers", "x", publicRead)
	w.want("200", "PUT /?acl", "", "x-amz-grant-write: id=alice")
	guest.want("200", "PUT /hers", "x", publicRead)
	guest.want("AccessDenied", "PUT /k?acl", "", publicRead)
	guest.want("AccessDenied", "PUT /?policy", policyOf(w.bucket, allowAll))
}

func testPublicBlock(w *wire) {
	block := func(setting string) {
		w.Helper()
		set := "<" + setting + ">true</" + setting + ">"
		w.want("200", "PUT /?publicAccessBlock", "<"+publicBlockElement+">"+set+"</"+publicBlockElement+">")
		w.has(w.want("200", "GET /?publicAccessBlock", "").body, set, ">false<")
	}
	w.want("NoSuchPublicAccessBlockConfiguration", "GET /?publicAccessBlock", "")
	w.want("204", "DELETE /?ownershipControls", "")
	w.want("200", "PUT /open", "x", publicRead)

	block("BlockPublicAcls")
	for _, line := range []string{"PUT /?acl", "PUT /k?acl", "PUT /k", "POST /k?uploads"} {
		w.want("AccessDenied", line, "", publicRead)
	}
	w.as(nobody).want("200", "GET /open", "")
	block("IgnorePublicAcls")
	w.as(nobody).want("AccessDenied", "GET /open", "")

	block("BlockPublicPolicy")
	w.want("AccessDenied", "PUT /?policy", policyOf(w.bucket, allowAll))
	w.has(w.want("200", "GET /?policyStatus", "").body, "<IsPublic>false")
	block("RestrictPublicBuckets")
	w.policy(allowAll)
	w.has(w.want("200", "GET /?policyStatus", "").body, "<IsPublic>true")
	w.as(alice).want("AccessDenied", "GET /k", "")
	w.want("204", "DELETE /?publicAccessBlock", "")
	w.as(alice).want("200", "GET /k", "")
}

// testLegacyACL checks that an ACL stored by release 0.2 applies to the bucket's objects until it is replaced.
func testLegacyACL(w *wire) {
	w.want("204", "DELETE /?ownershipControls", "")
	doc, err := auth.UpdateACL(&auth.PutBucketAclInput{ACL: "public-read-write"}, auth.ACL{Owner: root}, nil)
	if err == nil {
		err = w.server.backend.set(w.bucket, settingACL, doc)
	}
	if err != nil {
		w.Fatal(err)
	}
	w.want("InvalidBucketAclWithObjectOwnership", "PUT /?ownershipControls", ownershipOf(authz.BucketOwnerEnforced))
	w.want("200", "PUT /", "") // creating the bucket again keeps this ACL
	w.want("200", "PUT /secret", "x", "x-amz-acl: private")
	w.as(alice).want("200", "PUT /hers", "x")
	for _, user := range []string{alice, nobody} {
		w.as(user).want("200", "GET /k", "")
		w.as(user).want("200", "GET /hers", "")
		w.as(user).want("AccessDenied", "GET /secret", "")
		w.as(user).want("AccessDenied", "PUT /secret?acl", "", publicRead)
	}
	w.as(alice).want("AccessDenied", "PUT /copy", "", w.source("secret"))
	w.has(w.want("200", "GET /k?acl", "").body, string(authz.AllUsers))
	w.policy(allowAll)
	w.as(nobody).want("200", "GET /secret", "")

	w.want("204", "DELETE /?policy", "")
	w.want("200", "PUT /?acl", "", publicRead)
	w.as(nobody).want("AccessDenied", "GET /k", "")
}
