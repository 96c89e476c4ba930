package crowds

import (
	"fmt"
	"net/http"
	"strings"
)

// statuses holds the operations whose proper response in this test is an error.
var statuses = map[string]int{
	"RestoreObject":           http.StatusNotImplemented,
	"SelectObjectContent":     http.StatusNotImplemented,
	"PutBucketWebsite":        http.StatusNotImplemented,
	"GetBucketReplication":    http.StatusNotFound,
	"GetBucketWebsite":        http.StatusNotFound,
	"DeleteBucket":            http.StatusConflict,   // it is not empty
	"AbortMultipartUpload":    http.StatusNotFound,   // see crowd
	"CompleteMultipartUpload": http.StatusBadRequest, // its parts have not been uploaded
}

// bodyLimits holds the limits that differ from 1 MiB.
var bodyLimits = map[string]int{
	"DeleteObjects": 8 << 20, "CompleteMultipartUpload": 8 << 20, "PutBucketLifecycleConfiguration": 16 << 20,
	"PutBucketWebsite": 128 << 10,
}

// element returns a function that returns an XML element.
func element(name, content string) func(bucket string) string {
	return func(string) string { return "<" + name + ">" + content + "</" + name + ">" }
}

// numbered repeats a format with the numbers from 1 to n.
func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i+1)
	}
	return b.String()
}

const (
	tag = "<Tag><Key>%0128[1]d</Key><Value>%0256[1]d</Value></Tag>"
	acl = "<Owner><ID>" + accessKey + "</ID></Owner><AccessControlList></AccessControlList>"
)

// documents returns the largest valid body of each operation that takes one, before it is padded.
var documents = map[string]func(bucket string) string{
	"RestoreObject":       element("RestoreRequest", "<Days>1</Days>"),
	"SelectObjectContent": element("SelectObjectContentRequest", ""),
	"PutBucketWebsite":    element("WebsiteConfiguration", "<IndexDocument><Suffix>index.html</Suffix></IndexDocument>"),
	"CreateBucket":        element("CreateBucketConfiguration", ""),
	"PutBucketAcl":        element("AccessControlPolicy", acl),
	"PutObjectAcl":        element("AccessControlPolicy", acl),
	"PutBucketTagging":    element("Tagging", "<TagSet>"+numbered(tag, 50)+"</TagSet>"),
	"PutObjectTagging":    element("Tagging", "<TagSet>"+numbered(tag, 10)+"</TagSet>"),
	"PutBucketVersioning": element("VersioningConfiguration", "<Status>Enabled</Status>"),
	"PutObjectLegalHold":  element("LegalHold", "<Status>OFF</Status>"),
	"DeleteObjects":       element("Delete", numbered("<Object><Key>%01024d</Key></Object>", 1000)),

	"PutBucketCors": element("CORSConfiguration",
		numbered("<CORSRule><AllowedOrigin>http://%0400d</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>", 100)),
	"PutBucketEncryption": element("ServerSideEncryptionConfiguration",
		"<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>"),
	"PutBucketLifecycleConfiguration": element("LifecycleConfiguration",
		numbered("<Rule><ID>%0255[1]d</ID><Status>Disabled</Status><Filter><Prefix>%0700[1]d</Prefix></Filter>"+
			"<Expiration><Days>1000</Days></Expiration></Rule>", 1000)),
	"PutBucketOwnershipControls": element("OwnershipControls", "<Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule>"),
	"PutObjectLockConfiguration": element("ObjectLockConfiguration", "<ObjectLockEnabled>Enabled</ObjectLockEnabled>"),
	"PutPublicAccessBlock":       element("PublicAccessBlockConfiguration", "<BlockPublicAcls>true</BlockPublicAcls>"),
	"PutObjectRetention": element("Retention",
		"<Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate>"),
	"CompleteMultipartUpload": element("CompleteMultipartUpload",
		numbered("<Part><PartNumber>%[1]d</PartNumber><ETag>%032[1]d</ETag></Part>", 10_000)),

	"PutBucketPolicy": func(bucket string) string {
		return `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":[` +
			strings.TrimSuffix(numbered(`"arn:aws:s3:::`+bucket+`/x%0150d",`, 100), ",") + `]}]}`
	},
}
