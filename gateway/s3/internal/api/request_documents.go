package api

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"io"

	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3err"
)

// schema lists the elements that an XML element may contain, by name. An element with a nil schema contains text. A
// name that ends with * may be repeated, and one that ends with ! is valid in S3 but not implemented.
//
// Documents are validated against a schema before they are decoded, because encoding/xml silently skips unknown
// elements and keeps only the last of repeated ones.
type schema map[string]schema

// leaves returns the schema of an element whose children all contain text.
func leaves(names ...string) schema {
	s := schema{}
	for _, name := range names {
		s[name] = nil
	}
	return s
}

var (
	tagSchema   = leaves("Key", "Value")
	ownerSchema = leaves("ID", "DisplayName")

	aclSchema = schema{"AccessControlPolicy": {
		"Owner": ownerSchema,
		"AccessControlList": {
			"Grant*": {"Grantee": leaves("ID", "DisplayName", "URI", "EmailAddress"), "Permission": nil},
		},
	}}
	bucketSchema = schema{"CreateBucketConfiguration": {
		"LocationConstraint": nil, "Tags": {"Tag*": tagSchema}, "Location!": nil, "Bucket!": nil,
	}}
	completeSchema = schema{"CompleteMultipartUpload": {"Part*": partSchema()}}
	corsSchema     = schema{"CORSConfiguration": {
		"CORSRule*": leaves("ID", "AllowedMethod*", "AllowedOrigin*", "AllowedHeader*", "ExposeHeader*", "MaxAgeSeconds"),
	}}
	deleteSchema = schema{"Delete": {
		"Object*": leaves("Key", "VersionId", "ETag", "LastModifiedTime", "Size"), "Quiet": nil,
	}}
	holdSchema      = schema{"LegalHold": leaves("Status")}
	lifecycleSchema = schema{"LifecycleConfiguration": {"Rule*": {
		"ID": nil, "Status": nil, "Prefix": nil,
		"Filter": {
			"Prefix": nil, "Tag": tagSchema, "ObjectSizeGreaterThan": nil, "ObjectSizeLessThan": nil,
			"And": {"Prefix": nil, "Tag*": tagSchema, "ObjectSizeGreaterThan": nil, "ObjectSizeLessThan": nil},
		},
		"Expiration":                     leaves("Days", "Date", "ExpiredObjectDeleteMarker"),
		"NoncurrentVersionExpiration":    leaves("NoncurrentDays", "NewerNoncurrentVersions"),
		"AbortIncompleteMultipartUpload": leaves("DaysAfterInitiation"),
		"Transition*":                    leaves("Days", "Date", "StorageClass"),
		"NoncurrentVersionTransition*":   leaves("NoncurrentDays", "NewerNoncurrentVersions", "StorageClass"),
	}}}
	lockSchema = schema{"ObjectLockConfiguration": {
		"ObjectLockEnabled": nil, "Rule": {"DefaultRetention": leaves("Mode", "Days", "Years")},
	}}
	ownershipSchema  = schema{"OwnershipControls": {"Rule*": leaves("ObjectOwnership")}}
	retentionSchema  = schema{"Retention": leaves("Mode", "RetainUntilDate")}
	taggingSchema    = schema{"Tagging": {"TagSet": {"Tag*": tagSchema}}}
	versioningSchema = schema{"VersioningConfiguration": leaves("Status", "MfaDelete")}
)

func partSchema() schema {
	s := leaves("PartNumber", "ETag")
	for _, a := range algorithms {
		s["Checksum"+a] = nil
	}
	return s
}

// checkBody verifies the request body's checksums, and checks that an XML body contains only elements that the gateway
// honors.
func (r *request) checkBody() error {
	if r.op.body == streamBody && !r.hasFraming() {
		return s3err.GetAPIError(s3err.ErrMissingContentLength)
	}
	var err error
	switch kind := r.op.body; kind {
	case noBody, formBody:
	case partsBody:
		sum := md5.Sum(r.BodyRaw())
		if want := r.Get("Content-MD5"); want != "" && want != base64.StdEncoding.EncodeToString(sum[:]) {
			err = invalid("BadDigest", "The Content-MD5 you specified did not match what we received.")
		}
	default:
		// Do not require a body here for retention and legal hold requests (summedBody on an object). Their controllers
		// reject a missing body with MalformedXML, which is the error that S3 returns.
		required := kind == requiredBody || (kind == summedBody && r.key == "")
		r.reportTruncation()
		err = middlewares.VerifyChecksums(kind == streamBody, required, kind == summedBody)(r)
	}
	if err != nil || r.op.document == nil || len(r.BodyRaw()) == 0 {
		return err
	}
	doc := r.BodyRaw()
	if r.op.name == "DeleteObjects" { // the only document that names objects
		if doc, err = documentWithPlaceholders(doc); err != nil {
			return err
		}
	}
	return r.op.document.check(doc)
}

// hasFraming reports whether the client said where the body ends. If it did not, the HTTP server reports a length of 0,
// and an upload would replace the object with an empty one.
func (r *request) hasFraming() bool {
	header := &r.Request().Header
	return header.ContentLength() != 0 ||
		bytes.Contains(append([]byte("\n"), bytes.ToLower(header.RawHeaders())...), []byte("\ncontent-length:"))
}

// check returns an error unless doc is one XML element that matches the schema.
func (s schema) check(doc []byte) error {
	d := xml.NewDecoder(bytes.NewReader(bytes.TrimPrefix(doc, []byte("\ufeff"))))
	return s.checkContent(d, "the document")
}

// checkContent reads the content of an element up to its end tag, or the whole document. The recursion is no deeper
// than the schema.
func (s schema) checkContent(d *xml.Decoder, parent string) error {
	seen := map[string]bool{}
	for {
		token, err := d.Token()
		// EOF means the end of the document, because the decoder reports EOF inside an element as a syntax error.
		if err == io.EOF && len(seen) > 0 {
			return nil
		}
		if err != nil {
			return s3err.GetAPIError(s3err.ErrMalformedXML)
		}
		switch t := token.(type) {
		case xml.EndElement:
			return nil
		case xml.CharData:
			if s != nil && len(bytes.TrimSpace(t)) > 0 {
				return s3err.GetAPIError(s3err.ErrMalformedXML)
			}
		case xml.StartElement:
			name := t.Name.Local
			child, err := s.child(t, parent, seen[name])
			if err != nil {
				return rejecting("XML element", name, err)
			}
			if err := child.checkContent(d, "<"+name+">"); err != nil {
				return err
			}
			seen[name] = true
		}
	}
}

// child returns the schema of an element, or an error if it may not appear here.
func (s schema) child(e xml.StartElement, parent string, repeated bool) (schema, error) {
	name := e.Name.Local
	if _, ok := s[name+"!"]; ok {
		return nil, notImplemented("The element <%s> in %s is not implemented.", name, parent)
	}
	child, many := s[name+"*"]
	if !many {
		var ok bool
		if child, ok = s[name]; !ok {
			return nil, invalid("MalformedXML", "Unknown element <%s> in %s. Names are case-sensitive.", name, parent)
		}
		if repeated {
			return nil, invalid("MalformedXML", "The element <%s> is repeated in %s.", name, parent)
		}
	}
	for _, a := range e.Attr {
		if a.Name.Space != "xmlns" && a.Name.Local != "xmlns" && (name != "Grantee" || a.Name.Local != "type") {
			return nil, invalid("MalformedXML", "Unknown attribute %s of <%s>.", a.Name.Local, name)
		}
	}
	return child, nil
}
