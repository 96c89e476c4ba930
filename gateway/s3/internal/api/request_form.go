package api

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// Form fields that have a meaning in S3 are checked against an allow-list, as headers are. Other fields, such as a web
// page's submit button, have no effect, but a signed form's policy must cover those that precede the file.
const (
	gatedFields = gatedHeaders + " " + gatedOnWrite + " redirect content-md5"
	formFields  = "x-amz-algorithm x-amz-credential x-amz-date x-amz-signature x-amz-security-token x-amz-meta-* " +
		"x-amz-checksum-* x-amz-website-redirect-location " + classHeader + sseInputs + aclInputs
)

// The fields that make up a form's signature, by signature version.
const (
	fieldsV2 = "awsaccesskeyid signature policy"
	fieldsV4 = "policy x-amz-algorithm x-amz-credential x-amz-date x-amz-signature"
)

const (
	v4Algorithm  = "AWS4-HMAC-SHA256"
	v4DateFormat = "20060102T150405Z"
)

// formKey is the context key for a request's *formFile.
type formKey struct{}

// authenticateForm reads an upload form, verifies its signature if it has one, and checks its fields. It also sets the
// request's key from the form. versitygw's controller evaluates the form's policy, including its expiration.
func (r *request) authenticateForm() error {
	if err := r.checkQuery(); err != nil { // reject other operations that also POST to a bucket
		return err
	}
	kind, params, err := mime.ParseMediaType(r.Get(fiber.HeaderContentType))
	if err != nil || kind != fiber.MIMEMultipartForm {
		return s3err.GetPreconditionFailedErr(s3err.ConditionPostBucket)
	}
	reserve := func() error { return r.reserveBody((1 + parseFactor) * maxFields) }
	fields, file, err := readForm(r.bodyReader(), params["boundary"], r.backend.formDisk, reserve)
	if err != nil {
		return err
	}
	r.Locals(formKey{}, file) // the HTTP server closes the file at the end of the request
	r.Request().ResetBody()   // or BodyRaw would read whatever follows the form into memory
	if r.key = fields["key"]; r.key == "" {
		return s3err.PostAuth.MissingField("key")
	}
	if !utils.IsObjectNameValid(r.key) {
		return s3err.GetAPIError(s3err.ErrBadRequest)
	}
	if err := r.verifyForm(fields); err != nil {
		r.unverified = true
		return err
	}
	utils.ContextKeyObjectPostResult.Set(r,
		middlewares.PostObjectResult{Fields: fields, FileRdr: file, ContentLength: file.size})
	for name, value := range fields {
		var err error
		switch {
		case name == "bucket" && value != r.bucket:
			err = forbidden("The form names the bucket %s, but was sent to %s.", value, r.bucket)
		case name == "x-amz-acl" && value != "" && value != r.option(name):
			err = invalid("InvalidArgument", "The form fields acl and x-amz-acl have different values.")
		case name == "tagging":
			err = taggingSchema.check([]byte(value))
		case lists(gatedFields, name):
			err = r.checkInput("form field", name, value, lists(formFields, name))
		}
		if err != nil {
			return rejecting("form field", name, err)
		}
	}
	return nil
}

// fields returns the form's fields by lowercase name, or nil if the request is not a form upload.
func (r *request) fields() map[string]string {
	form, _ := utils.ContextKeyObjectPostResult.Get(r).(middlewares.PostObjectResult)
	return form.Fields
}

// verifyForm verifies a form's signature, if it has one, and prepares its fields for the evaluation of its policy.
func (r *request) verifyForm(fields map[string]string) error {
	has := func(name string) bool { _, ok := fields[name]; return ok }
	required, verify := fieldsV4, r.verifyFormV4
	if r.v2 = has("awsaccesskeyid"); r.v2 {
		required, verify = fieldsV2, r.verifyFormV2
	}
	signed, missing := false, ""
	for name := range strings.FieldsSeq(required) {
		if has(name) {
			signed = true
		} else {
			missing = cmp.Or(missing, name)
		}
	}
	if !signed {
		return nil
	}
	if missing != "" {
		return s3err.PostAuth.MissingField(missing)
	}
	account, err := verify(fields)
	if err != nil {
		return err
	}
	r.logIn(account)
	fields["policy"] = lowerOperators(fields["policy"])
	return nil
}

func (r *request) verifyFormV2(fields map[string]string) (auth.Account, error) {
	accessKey, policy, signature := fields["awsaccesskeyid"], fields["policy"], fields["signature"]
	account, _, err := r.signer(accessKey, fields["x-amz-security-token"], "", r.region)
	if err == nil && !validV2(account.Secret, policy, signature) {
		err = s3err.GetSignatureDoesNotMatchErr(accessKey, policy, signature, utils.HexBytes(policy), "", "")
	}
	// Remove the signature fields, which are exempt from the rule that the form's policy must cover every field.
	delete(fields, "awsaccesskeyid")
	delete(fields, "signature")
	return account, err
}

// verifyFormV4 verifies a form's version 4 signature. It replaces versitygw's check, which rejects any form signed more
// than an hour ago, regardless of the policy's expiration.
func (r *request) verifyFormV4(fields map[string]string) (auth.Account, error) {
	var none auth.Account
	if algorithm := fields["x-amz-algorithm"]; algorithm != v4Algorithm {
		return none, s3err.GetInvalidArgumentErr(s3err.InvalidArgOnlyAws4HmacSha256, algorithm)
	}
	if _, err := time.Parse(v4DateFormat, fields["x-amz-date"]); err != nil {
		return none, s3err.GetInvalidArgumentErr(s3err.InvalidArgDateHeader, fields["x-amz-date"])
	}
	credential, policy, signature := fields["x-amz-credential"], fields["policy"], fields["x-amz-signature"]
	scope, err := utils.ParseCredentials(credential, s3err.PostAuth)
	if err != nil {
		return none, err
	}
	if scope.Region != r.region && !r.anyRegion {
		return none, s3err.PostAuth.IncorrectRegion(credential, r.region, scope.Region)
	}
	account, key, err := r.signer(scope.Access, fields["x-amz-security-token"], scope.Date, scope.Region)
	if err != nil {
		return none, err
	}
	want, err := utils.SignPostPolicy(policy, key)
	if err == nil && !hmac.Equal([]byte(want), []byte(signature)) {
		err = s3err.GetSignatureDoesNotMatchErr(scope.Access, policy, signature, utils.HexBytes(policy), "", "")
	}
	return account, err
}

// lowerOperators returns a form's base64-encoded policy with operators such as "Starts-With" in lowercase, because S3
// ignores their case and versitygw does not. It returns an invalid policy unchanged, so that versitygw rejects it.
func lowerOperators(encoded string) string {
	doc, err := base64.StdEncoding.DecodeString(encoded)
	var policy map[string]json.RawMessage
	var conditions []json.RawMessage
	if err != nil || json.Unmarshal(doc, &policy) != nil || json.Unmarshal(policy["conditions"], &conditions) != nil {
		return encoded
	}
	changed := false
	for i, c := range conditions {
		var list []json.RawMessage
		if json.Unmarshal(c, &list) == nil && len(list) > 0 && !bytes.Equal(list[0], bytes.ToLower(list[0])) {
			conditions[i], changed = bytes.Replace(c, list[0], bytes.ToLower(list[0]), 1), true
		}
	}
	if policy["conditions"], err = json.Marshal(conditions); err == nil {
		doc, err = json.Marshal(policy)
	}
	if err != nil || !changed {
		return encoded
	}
	return base64.StdEncoding.EncodeToString(doc)
}

// postObject stores the file of a form. It removes the XML namespace from versitygw's response, because S3 sends none
// and scripts in web pages look for the bare element names.
func (r *request) postObject() (*response, error) {
	res, err := r.controller.POSTObject(r)
	if doc, ok := res.Data.(*s3response.PostResponse); ok {
		res.Data = struct {
			XMLName xml.Name `xml:"PostResponse"`
			*s3response.PostResponse
		}{PostResponse: doc}
	}
	// versitygw sorts the parameters of a redirect, whereas S3 appends the ETag last.
	if to, bad := url.Parse(text(res.Headers["Location"])); bad == nil && res.MetaOpts.Status == http.StatusSeeOther {
		query := to.Query()
		etag := query.Get("etag")
		query.Del("etag")
		to.RawQuery = query.Encode() + "&etag=" + url.QueryEscape(etag)
		res.Headers["Location"] = new(to.String())
	}
	return res, err
}
